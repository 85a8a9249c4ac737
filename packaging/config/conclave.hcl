# Conclave's configuration for this host. To set the host up, run one of these as root:
#
#   conclave cluster init                         on the first server only; it prints the TOKEN
#   echo TOKEN | conclave cluster join -server    on two or four more servers
#   echo TOKEN | conclave cluster join            on all other hosts
#
# They secure the node, write cluster.hcl, and start the unit conclave-server or conclave-agent. The
# guide is /usr/share/doc/conclave/start/cluster.md.
#
# All .hcl and .json files in this directory are read in name order, and later files override
# earlier ones. The user conclave must be able to read them. Check them with
# `conclave validate -host /etc/conclave`, and apply them with `conclave reload`. The keys are in
# /usr/share/doc/conclave/reference/configuration.md.

# To keep the data elsewhere, change this before the host is set up.
data_dir = "/var/lib/conclave"

# Keep this node and its services registered across restarts. To remove a host permanently, run
# `conclave leave` and disable its unit, and then run `conclave force-leave NODE` on a server.
leave_on_terminate = false

# The address that the HTTP API listens on. By default, only local clients can connect.
# client_addr = "127.0.0.1"

# Allow script checks, but only those defined in this directory. They need the systemd drop-in from
# /usr/share/doc/conclave/script-checks.conf.
# enable_local_script_checks = true

# Do not let HTTP checks follow redirects to other hosts.
# check_redirects_same_host = true

# log_level = "info"
