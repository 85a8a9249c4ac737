# A web server with a service of the group and one of the task, three kinds of checks, and a template.
# nomad.sh replaces the words between at signs.
job "web" {
  update {
    min_healthy_time = "2s"
    canary = 1
  }
  group "web" {
    restart {
      attempts = 5
      delay = "1s"
    }
    ephemeral_disk { size = 110 }
    network {
      port "http" {}
    }
    service {
      name = "web"
      port = "http"
      tags = ["live", "urlprefix-/web strip=/web"]
      canary_tags = ["canary"]
      meta { version = "@VERSION@" }
      tagged_addresses { public = "127.0.0.80" }
      weights {
        passing = 5
        warning = 2
      }
      check {
        type = "http"
        path = "/up"
        interval = "2s"
        timeout = "2s"
        header { X-From = ["nomad"] }
        success_before_passing = 1
        failures_before_critical = 2
        check_restart {
          limit = 2
          grace = "20s"
        }
      }
    }
    task "web" {
      driver = "raw_exec"
      @CONSUL@
      config {
        command = "/bin/sh"
        args = [
          "-c",
          "cd local && touch up && exec /usr/bin/python3 -m http.server -b 127.0.0.1 $NOMAD_PORT_http",
        ]
      }
      env { VERSION = "@VERSION@" }
      logs {
        max_files = 1
        max_file_size = 1
      }
      service {
        name = "web-admin"
        port = "http"
        enable_tag_override = true
        check {
          name = "port"
          type = "tcp"
          interval = "2s"
          timeout = "2s"
        }
        check {
          name = "script"
          type = "script"
          command = "/bin/true"
          interval = "10s"
          timeout = "8s"
        }
      }
      template {
        destination = "local/page"
        change_mode = "noop"
        data = "{{ key \"shop/color\" }} {{ keyOrDefault \"shop/none\" \"-\" }} {{ range ls \"shop\" }}{{ .Key }}{{ end }} {{ range service \"db\" }}{{ .Address }}:{{ .Port }}{{ end }} {{ datacenters }} {{ len nodes }}"
      }
    }
  }
}
