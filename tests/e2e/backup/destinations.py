"""Destinations whose objects a test can see and damage: a directory, and an S3 service in memory
that fails on request. Both are mappings from an object's name to its bytes."""

import collections.abc
import contextlib
import hashlib
import http.server
import os
import pathlib
import threading
import urllib.parse
from xml.sax.saxutils import escape

from server_process import free_port

BUCKET = "backups"
REGION = "us-east-1"
ACCESS_KEY_ID = "conclave-test"
SECRET_ACCESS_KEY = "s3cr3t0f7he7e57bucket"
ERRORS = {"full": (507, "XMinioStorageFull"), "broken": (500, "InternalError"),
          "denied": (403, "AccessDenied")}


def use_test_credentials():
    """Gives the programs that this process starts the test's credentials, and no way to others."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ.update(AWS_ACCESS_KEY_ID=ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY=SECRET_ACCESS_KEY,
                      AWS_REGION=REGION, AWS_EC2_METADATA_DISABLED="true")


class Directory(collections.abc.MutableMapping):
    def __init__(self, path):
        self.path = pathlib.Path(path)
        self.path.mkdir(exist_ok=True)
        self.destination = str(path)

    def __iter__(self):
        return iter(sorted(os.path.relpath(os.path.join(folder, name), self.path)
                           for folder, _, names in os.walk(self.path) for name in names
                           if not name.startswith(".") and not name.endswith(".tmp")))

    def __len__(self):
        return sum(1 for _ in self)

    def __getitem__(self, name):
        try:
            return (self.path / name).read_bytes()
        except FileNotFoundError:
            raise KeyError(name) from None

    def items(self):
        """Without the objects that a server deletes meanwhile."""
        return [(name, data) for name in self if (data := self.get(name)) is not None]

    def __setitem__(self, name, data):
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.path / name).write_bytes(data)

    def __delitem__(self, name):
        (self.path / name).unlink()


class MockS3(collections.UserDict):
    """Use as a context manager. `fault` is None, or:

    full, broken, denied   an error of ERRORS; a full service still reads, lists and deletes
    away                   connections end without a response
    stalled                requests get no response until the fault ends, and then have no effect
    garbling               an object is read with one byte changed
    """

    def __init__(self):
        super().__init__()
        self.fault = None
        self.archived = set()  # Names of objects that are listed but cannot be read.
        self.listings = 0  # Also those that failed.
        self.stalled = 0  # Requests that wait now.
        self.stored = []  # (name, bytes) of every upload, also of objects that were deleted.
        self.access_keys = set()
        self.peers = set()  # One address for each connection.
        self.upload_settings = set()
        self.changed = threading.Condition()
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), Handler)
        self.server.service = self
        self.server.handle_error = lambda *_: None  # Clients hang up when they are stopped.
        self.destination = f"s3://{BUCKET}/site?endpoint=http://127.0.0.1:{self.server.server_port}"

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.set_fault(None)
        self.server.shutdown()
        self.server.server_close()

    def __iter__(self):
        with self.changed:
            return iter(sorted(self.data))

    def set_fault(self, fault):
        with self.changed:
            self.fault = fault
            self.changed.notify_all()

    @contextlib.contextmanager
    def failing(self, fault):
        self.set_fault(fault)
        try:
            yield
        finally:
            self.set_fault(None)

    def answer(self, method, name, query, body):
        """Returns the status and the body, or None to hang up."""
        with self.changed:
            self.listings += "list-type" in query
            if self.fault == "stalled":
                self.stalled += 1
                self.changed.wait_for(lambda: self.fault != "stalled")
                self.stalled -= 1
                return None
            if self.fault == "away":
                return None
            if self.fault in ERRORS and (self.fault != "full" or method == "PUT"):
                return error(*ERRORS[self.fault])
            if method == "PUT":
                self.data[name] = body
                self.stored.append((name, body))
                return 200, b""
            if method == "DELETE":
                self.data.pop(name, None)
                return 204, b""
            if "list-type" in query:
                return 200, self.listing(query)
            if name not in self.data:
                return error(404, "NoSuchKey")
            if name in self.archived:
                return error(403, "InvalidObjectState")
            return 200, flipped(self.data[name]) if self.fault == "garbling" else self.data[name]

    def listing(self, query):
        prefix, entries = query["prefix"], {}
        for name in self:
            key = f"site/{name}"
            if not key.startswith(prefix) or key <= query.get("start-after", ""):
                continue
            folder, slash, _ = key[len(prefix):].partition("/")
            if slash and "delimiter" in query:
                entries[folder] = (f"<CommonPrefixes><Prefix>{escape(prefix + folder)}/</Prefix>"
                                   "</CommonPrefixes>")
            else:
                entries[key] = (f"<Contents><Key>{escape(key)}</Key>"
                                f"<Size>{len(self.data[name])}</Size></Contents>")
        return (f"<ListBucketResult><IsTruncated>false</IsTruncated>{''.join(entries.values())}"
                "</ListBucketResult>").encode()


def error(status, code):
    return status, f"<Error><Code>{code}</Code><Message>a test</Message></Error>".encode()


def flipped(data):
    middle = len(data) // 2
    return data[:middle] + bytes([data[middle] ^ 1]) + data[middle + 1:]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self):
        service, target = self.server.service, urllib.parse.urlsplit(self.path)
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        credential = self.headers.get("Authorization", "").partition("Credential=")[2]
        service.access_keys.add(credential.partition("/")[0])
        service.peers.add(self.client_address)
        if self.command == "PUT":
            service.upload_settings.add(tuple(self.headers.get(f"x-amz-{name}") for name in (
                "server-side-encryption", "server-side-encryption-aws-kms-key-id",
                "storage-class")))
        name = urllib.parse.unquote(target.path).removeprefix(f"/{BUCKET}/site/")
        query = dict(urllib.parse.parse_qsl(target.query, keep_blank_values=True))
        answer = service.answer(self.command, name, query, body) if len(body) == length else None
        if answer is None:
            self.close_connection = True
            return
        self.send_response(answer[0])
        self.send_header("ETag", f'"{hashlib.md5(body or answer[1]).hexdigest()}"')
        self.send_header("Content-Length", str(len(answer[1])))
        self.end_headers()
        self.wfile.write(answer[1])

    do_GET = do_PUT = do_DELETE = serve

    def log_message(self, *_):
        pass
