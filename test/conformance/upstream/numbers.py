"""Upstream's Python client of July 2025, driven by lines of JSON.

    numbers.py PORT    serves functions at this port, and does what stdin says

Answers are one line each. Entries are texts by number.
"""

import json
import sys

from oprc_py import (
    InvocationResponse,
    OaasEngine,
    ObjectData,
    ObjectInvocationRequest,
    ObjectMetadata,
)


class Functions:
    """Answers with the number of the object that a function is called on."""

    def invoke_fn(self, request):
        return InvocationResponse(payload=b"no object")

    def invoke_obj(self, request):
        return InvocationResponse(payload=str(request.object_id).encode())


def do(engine, request):
    place = (request["cls"], request["partition"], request["object"])
    if request["do"] == "set":
        entries = {int(key): text.encode() for key, text in request["entries"].items()}
        engine.data_manager.set_obj(ObjectData(meta=ObjectMetadata(*place), entries=entries))
        return None
    if request["do"] == "invoke":
        cls, partition, number = place
        call = ObjectInvocationRequest(
            cls_id=cls, fn_id=request["fn"], object_id=number, partition_id=partition
        )
        return bytes(engine.rpc_manager.invoke_obj(call).payload).decode()
    found = engine.data_manager.get_obj(*place)
    if found is None:
        return None
    entries = {str(key): bytes(value).decode() for key, value in found.entries.items()}
    return {"object": str(found.meta.object_id), "entries": entries}


def main():
    engine = OaasEngine()
    port = int(sys.argv[1])
    # Returns once the server's task is started. Until then the engine refuses every other call.
    engine.serve_grpc_server(port, Functions())
    print(json.dumps("ready"), flush=True)
    for line in sys.stdin:
        try:
            answer = {"result": do(engine, json.loads(line))}
        except Exception as error:  # What the client refuses is an answer, too.
            answer = {"refused": str(error)}
        print(json.dumps(answer), flush=True)


main()
