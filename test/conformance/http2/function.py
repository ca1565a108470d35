"""A function on Python's gRPC, which compresses its answers, and a caller with untidy metadata.

    function.py           serves a function, and prints its port
    function.py PORT      asks the gateway at this port for its health, and prints the answer
"""

import sys
from concurrent import futures

import grpc

SIZE = 5000


def invoke(request, context):
    # An oprc.InvocationResponse: field 1 with its length.
    return b"\x0a" + bytes([SIZE & 0x7F | 0x80, SIZE >> 7]) + b"x" * SIZE


def serve():
    handler = grpc.unary_unary_rpc_method_handler(invoke)
    methods = {"InvokeFn": handler, "InvokeObj": handler}
    server = grpc.server(futures.ThreadPoolExecutor(4), compression=grpc.Compression.Gzip)
    server.add_generic_rpc_handlers(
        [grpc.method_handlers_generic_handler("oprc.OprcFunction", methods)]
    )
    print(server.add_insecure_port("127.0.0.1:0"), flush=True)
    server.start()
    server.wait_for_termination()


def ask(port):
    with grpc.insecure_channel(f"127.0.0.1:{port}", compression=grpc.Compression.Gzip) as channel:
        check = channel.unary_unary("/grpc.health.v1.Health/Check")
        print(check(b"", metadata=[("note", "ends with a space ")], timeout=20).hex())


if len(sys.argv) > 1:
    ask(sys.argv[1])
else:
    serve()
