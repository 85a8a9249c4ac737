"""What the tests of this folder share."""

import http.server
import os
import pathlib
import socket
import subprocess
import tempfile
import threading
import unittest
from unittest import mock

from server_process import ServerProcess, binary


class PlatformTest(unittest.TestCase):
    def setUp(self):
        if [name for _, name in socket.if_nameindex()] != ["lo"]:
            self.fail("run this through ctest, in a network namespace that has only loopback")
        scratch = tempfile.TemporaryDirectory(prefix="conclave-platform-")
        self.addCleanup(scratch.cleanup)
        self.scratch = pathlib.Path(scratch.name)
        kept = {name: os.environ[name] for name in ("PATH", "CONCLAVE_BINARY")}
        self.enterContext(mock.patch.dict(os.environ, {**kept, "HOME": scratch.name}, clear=True))

    def file(self, name, text, mode=0o644):
        path = self.scratch / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(mode)
        return str(path)

    def mount(self, *words):
        subprocess.run(["mount", *words], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", "--recursive", words[-1]], check=True)

    def server(self, config=None, arguments=(), wait=True):
        server = ServerProcess(config, arguments)
        self.addCleanup(server.close)
        return server.start(wait)

    def certificates(self, *kinds):
        """Makes consul-agent-ca.pem, and dc1-KIND-consul-0.pem with its key, in the scratch."""
        for words in (["ca", "create"], *(["cert", "create", f"-{kind}"] for kind in kinds)):
            subprocess.run([binary(), "tls", *words], cwd=self.scratch, check=True,
                           capture_output=True)

    def serve(self, answer, tls=None):
        """Starts an HTTP server. answer(request) returns status and text. Returns its port."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.body = self.rfile.read(int(self.headers.get("Content-Length", "0"))).decode()
                status, text = answer(self)
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text.encode())
            do_POST = do_PUT = do_GET

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server.server_port
