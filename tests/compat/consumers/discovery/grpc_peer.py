"""A gRPC backend, and a client that calls such backends without pause.

    grpc_peer.py serve PORT NAME    answers each call with NAME
    grpc_peer.py call TARGET        prints a line for each call: the answer, or FAILED and why

The backend has no graceful shutdown: SIGTERM ends it at once, so only a drain protects its calls.
"""

import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import grpc

CALLERS = 2
WORK_S = 0.02
# The port is open, but calls fail, for this long after the start.
WARM_UP_S = 2
SERVING, NOT_SERVING = b"\x08\x01", b"\x08\x02"


def serve(port: str, name: str) -> None:
    ready_at = time.monotonic() + WARM_UP_S

    def who(_request: bytes, context: grpc.ServicerContext) -> bytes:
        if time.monotonic() < ready_at:
            context.abort(grpc.StatusCode.FAILED_PRECONDITION, f"{name} is not ready")
        time.sleep(WORK_S)
        return name.encode()

    def health(_request: bytes, _context: grpc.ServicerContext) -> bytes:
        return NOT_SERVING if time.monotonic() < ready_at else SERVING

    server = grpc.server(ThreadPoolExecutor(16), handlers=[
        grpc.method_handlers_generic_handler(
            service, {method: grpc.unary_unary_rpc_method_handler(handler)})
        for service, method, handler in (("web", "Who", who),
                                         ("grpc.health.v1.Health", "Check", health))])
    server.add_insecure_port(f"127.0.0.1:{port}")
    server.start()
    server.wait_for_termination()


def call(target: str) -> None:
    # This also disables transparent retries. No call waits for a channel that has failed.
    who = grpc.insecure_channel(target, [("grpc.enable_retries", 0)]).unary_unary("/web/Who")

    def keep_calling() -> None:
        while True:
            try:
                line = who(b"", timeout=30, wait_for_ready=False).decode()
            except grpc.RpcError as error:
                line = f"FAILED {error.code().name} {error.details()}"
                time.sleep(WORK_S)
            sys.stdout.write(line + "\n")
            sys.stdout.flush()

    callers = [threading.Thread(target=keep_calling) for _ in range(CALLERS)]
    for caller in callers:
        caller.start()
    for caller in callers:
        caller.join()


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        serve(*sys.argv[2:])
    else:
        call(*sys.argv[2:])
