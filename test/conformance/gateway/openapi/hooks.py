"""Leads the requests of Schemathesis to a real class, and records the status of each answer."""

import json
import os
import re

import schemathesis
from hypothesis import strategies
from schemathesis.core.parameters import ParameterLocation
from schemathesis.openapi.checks import RejectedPositiveData

# The variables of paths, as pairs of a pattern of operation ids and values. Later pairs win.
TARGETS: list[tuple[str, dict[str, str]]] = json.loads(os.environ["OPENAPI_TARGETS"])
# The fuzzing phase keeps its own values for these.
FUZZED = {"oid", "key", "id"}
TIMEOUT_MS_MIN = 30_000
NAMESPACE = r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?"

# Refusals of requests that match the document, as patterns of "CODE: message".
UNPREDICTABLE = [
    # Cursors are opaque: only those from an earlier answer are valid.
    r"INVALID_CURSOR:",
    # These depend on earlier requests.
    r"VERSION_MISMATCH:",
    r"KEY_REUSED:",
    r"INVALID_REQUEST: this member has a newer connection",
    # The pattern of a version has 20 digits, and so admits numbers beyond 64 bits.
    r"INVALID_PRECONDITION: If-Match takes",
    r"DECODE_ERROR: expected_object_version: must be a u64",
    # Each class has its own rule for ids, which counts bytes.
    r"INVALID_OBJECT_ID: .*(bytes, at most|NUL|URL parsers)",
    # The class declares which keys are files, and how large they may be.
    r"INVALID_ENTRY:",
    r"INVALID_REQUEST: .*files.maxSize",
    r"KEY_ERROR: .*File",
    # The gateway passes any payload on, and a class takes only JSON with a valid note of types.
    r"the payload is not JSON",
    # `where` is JSON about the fields of an index, and a query excludes `prefix`.
    r"INVALID_QUERY: .*(where|prefix)",
    # JSON Schema cannot describe protobuf.
    r"INVALID_PROTOBUF:",
]

for media_type in ["application/x-protobuf", "application/octet-stream"]:
    schemathesis.openapi.media_type(media_type, strategies.binary(max_size=32))


def is_valid(case: schemathesis.Case, location: ParameterLocation) -> bool:
    component = case.meta.components.get(location)
    return component is None or component.mode.is_positive


def id_of(case: schemathesis.Case) -> str:
    return case.operation.definition.raw["operationId"]


@schemathesis.hook
def before_call(_context: object, case: schemathesis.Case, kwargs: dict[str, object]) -> None:
    # The answer under test is the gateway's 303, not the bucket's file.
    kwargs["allow_redirects"] = False
    if case.meta is None:
        return
    if is_valid(case, ParameterLocation.PATH):
        kept = FUZZED if case.meta.phase.name.value == "fuzzing" else set()
        for pattern, values in TARGETS:
            if re.search(pattern, id_of(case)):
                for name in (values.keys() & case.path_parameters.keys()) - kept:
                    case.path_parameters[name] = values[name]
        # An erasure would close an id that other requests need.
        if id_of(case).startswith("eraseObject"):
            case.path_parameters["oid"] = "only-for-erasure"
    steer_headers(case)
    if id_of(case).startswith("listObjects"):
        steer_query(case)


def steer_query(case: schemathesis.Case) -> None:
    """Names the index of the class, without which a listing ignores `select` and `reverse`."""
    query = case.query or {}
    if query.keys() & {"index", "where", "select", "reverse"}:
        if "index" not in query or is_valid(case, ParameterLocation.QUERY):
            query["index"] = "byCount"


def steer_headers(case: schemathesis.Case) -> None:
    """Replaces valid headers that would end a request early, and so hide its other faults."""
    if is_valid(case, ParameterLocation.HEADER):
        # They exclude each other, which OpenAPI cannot express.
        if "If-Match" in case.headers and "If-None-Match" in case.headers:
            del case.headers["If-Match"], case.headers["If-None-Match"]
        # Schemathesis can drop the quotes that the pattern of an ETag requires.
        if re.fullmatch(r"[0-9a-f-]+", str(case.headers.get("If-Match", ""))):
            case.headers["If-Match"] = '"{}"'.format(case.headers["If-Match"])
        if "Idempotency-Key" in case.headers:
            case.headers["Idempotency-Key"] = case.id
        # A token is opaque; the empty one begins a session.
        if "X-Oprc-Session" in case.headers:
            case.headers["X-Oprc-Session"] = ""
    if re.fullmatch(NAMESPACE, str(case.headers.get("X-Oprc-Namespace", ""))):
        case.headers["X-Oprc-Namespace"] = "default"
    # With a short deadline, the answer would depend on the speed of the machine.
    timeout = str(case.headers.get("X-Oprc-Timeout-Ms"))
    if re.fullmatch(r"[0-9]+", timeout) and 0 < int(timeout) < TIMEOUT_MS_MIN:
        case.headers["X-Oprc-Timeout-Ms"] = str(TIMEOUT_MS_MIN)


@schemathesis.hook
def after_call(_context: object, case: schemathesis.Case, response: schemathesis.Response) -> None:
    with open("answers.txt", "a", encoding="utf-8") as answers:
        answers.write(f"{id_of(case)} {response.status_code}\n")


@schemathesis.hook
def filter_failure(
    _context: object, failure: Exception, _case: schemathesis.Case, response: schemathesis.Response
) -> bool:
    if not isinstance(failure, RejectedPositiveData):
        return True
    is_own = response.content.startswith(b'{"error":{')
    text = "{code}: {message}".format(**response.json()["error"]) if is_own else response.text
    return not any(re.match(pattern, text) for pattern in UNPREDICTABLE)
