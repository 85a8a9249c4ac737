"""nginx and HAProxy in front of an agent, with their default settings.

Their timeouts grow with the run's patience, like the times for which its clients wait."""

import shutil
import subprocess

from server_process import free_port

NGINX = """daemon off; master_process off; pid {scratch}/nginx.pid; error_log stderr crit;
user root;  # Otherwise nginx hands its folders to the user nobody.
events {{}}
http {{
  access_log off; client_body_temp_path {scratch}; proxy_temp_path {scratch};
  fastcgi_temp_path {scratch}; uwsgi_temp_path {scratch}; scgi_temp_path {scratch};
  proxy_read_timeout {nginx_s}s;
  server {{ listen {address}; location / {{ {rewrite} proxy_pass http://{agent}; }} }}
}}
"""
# The timeouts come from Debian's haproxy.cfg.
HAPROXY = """defaults
  mode http
  timeout connect 5s
  timeout client {haproxy_s}s
  timeout server {haproxy_s}s
listen conclave
  bind {address}
  server agent {agent}
"""
PROXIES = {"nginx": (NGINX, "-e", "stderr", "-c"), "haproxy": (HAPROXY, "-db", "-f")}


def start_proxy(name, agent, scratch, datacenter=None):
    """Returns the proxy's address. The proxy ends with the run's PID namespace. With `datacenter`,
    nginx adds ?dc to every request."""
    template, *flags = PROXIES[name]
    address = f"127.0.0.1:{free_port()}"
    rewrite = f'set $args "dc={datacenter}&$args";' if datacenter else ""
    config = scratch / f"{name}.conf"
    config.write_text(template.format(scratch=scratch, address=address, rewrite=rewrite,
                                      agent=agent.address, nginx_s=60 * agent.cluster.patience,
                                      haproxy_s=50 * agent.cluster.patience))
    subprocess.Popen([shutil.which(name) or f"/usr/sbin/{name}", *flags, config])
    return address
