"""Parts of a mock token issuer: a signing key, and an HTTP handler that serves a table."""

import base64
import http.server
import json
import subprocess
import time
import urllib.parse
from pathlib import Path
from typing import Any


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Key:
    """A private key that signs tokens."""

    def __init__(self, directory: Path, name: str) -> None:
        self.path, self.name = str(directory / f"{name}.key"), name
        self._openssl("genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048",
                      "-out", self.path)

    @staticmethod
    def _openssl(*words: str, data: bytes | None = None) -> bytes:
        return subprocess.run(["openssl", *words], input=data, capture_output=True, timeout=60,
                              check=True).stdout

    def public(self) -> dict[str, str]:
        modulus = self._openssl("rsa", "-in", self.path, "-noout", "-modulus").split(b"=")[1]
        return {"kty": "RSA", "kid": self.name, "e": "AQAB",
                "n": base64url(bytes.fromhex(modulus.strip().decode()))}

    def sign(self, **claims: object) -> str:
        now = int(time.time())
        parts = ({"alg": "RS256", "kid": self.name}, {"iat": now, "exp": now + 600, **claims})
        text = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        return text + "." + base64url(self._openssl("dgst", "-sha256", "-sign", self.path,
                                                    data=text.encode()))


class StandIn(http.server.BaseHTTPRequestHandler):
    """Serves the server's `pages` entry for the path: JSON, a status, or a function."""

    server: Any

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0)).decode()
        path, _, query = self.path.partition("?")
        page = self.server.pages.get(path, 404)
        self.server.asked.append(path)
        if callable(page):
            page = page(dict(urllib.parse.parse_qsl(query or body)), self.headers, body)
        status, location = 200, None
        if isinstance(page, int):
            status, page = page, {}
        if isinstance(page, str):
            status, location, page = 302, page, {}
        data = json.dumps(page).encode()
        self.send_response(status)
        if location:
            self.send_header("Location", location)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = answer

    def log_message(self, *_: object) -> None:
        pass
