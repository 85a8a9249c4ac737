"""Creates and reads snapshot archives: gzip-compressed tars of meta.json, state.bin, SHA256SUMS."""

import hashlib
import io
import json
import tarfile


def archive_of(files):
    """An archive of these (name, bytes), in this order."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as tar:
        for name, data in files:
            info = tarfile.TarInfo(name)
            info.size = len(data)
            tar.addfile(info, io.BytesIO(data))
    return out.getvalue()


def files_of(archive):
    with tarfile.open(fileobj=io.BytesIO(archive), mode="r:gz") as tar:
        return {member.name: tar.extractfile(member).read() for member in tar}


def archive_with_sums(meta, state):
    """Builds a valid archive with checksums for this state."""
    meta = json.dumps(json.loads(meta) | {"Size": len(state)}).encode()
    sums = "".join(f"{hashlib.sha256(data).hexdigest()}  {name}\n"
                   for name, data in (("meta.json", meta), ("state.bin", state))).encode()
    return archive_of([("meta.json", meta), ("state.bin", state), ("SHA256SUMS", sums)])
