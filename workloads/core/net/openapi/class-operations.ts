// The operations of a class, by the path after its base path. gateway-document.ts adds the
// variables of the path and the headers that all of them take.
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";

import { json, schemaRef, type Operation, type Part, type Parts, type Paths } from "./model.ts";
import { parameters } from "./parameters.ts";
import {
  CALL_ERRORS,
  CALL_RESPONSES,
  READ_ERRORS,
  responseRef,
  WRITE_ERRORS,
} from "./responses.ts";
import { COUNT, TEXT } from "./schemas.ts";

const PROTOBUF = { "application/x-protobuf": {} };
const BYTES = { "application/octet-stream": {} };
const EVENTS = { "text/event-stream": {} };
const PAYLOAD = {
  description: "The payload of the function, which may have any media type.",
  content: { ...json({}), [TYPED_JSON]: { schema: schemaRef("TypedJson") }, ...BYTES },
};
const JOINING = {
  description: "The member, and the argument of the method.",
  required: true,
  content: json({
    type: "object",
    required: ["session"],
    properties: {
      session: { type: "string", pattern: "^[A-Za-z0-9_-]{16,64}$" },
      connection: { ...COUNT, maximum: 2 ** 32 - 1 },
      state: {},
      argument: {},
    },
  }),
};
const READ = parameters("consistency", "staleness", "session");
const WRITE = parameters("ifMatch", "ifAbsent", "idempotencyKey", "session");
const PAGE = parameters("limit", "cursor");
const DONE = { 204: { description: "Done." }, ...WRITE_ERRORS };
const ERASURE = {
  200: answer("Repeat the request while the state is cleaning.", "Erasure"),
  ...WRITE_ERRORS,
};

function answer(description: string, schema: string): Part {
  return { description, content: json(schemaRef(schema)) };
}

function list(
  operationId: string,
  summary: string,
  schema: string,
  own: readonly Part[],
): Operation {
  const page = answer("A page. More may follow while there is a next_cursor.", schema);
  return {
    operationId,
    summary,
    parameters: [...own, ...PAGE],
    responses: { 200: page, ...READ_ERRORS },
  };
}

function versioned(schema: string, binary: Parts): Parts {
  const headers = { ETag: { description: "The version of the object.", schema: TEXT } };
  const content = { ...json(schemaRef(schema)), ...binary };
  return {
    200: { description: "JSON only with `Accept: application/json`.", headers, content },
    304: { description: "The object has a version that If-None-Match names.", headers },
    ...READ_ERRORS,
  };
}

function write(
  operationId: string,
  summary: string,
  schema: string,
  description: string,
): Operation {
  const content = { ...json(schemaRef(schema)), ...PROTOBUF, ...BYTES };
  return {
    operationId,
    summary,
    parameters: WRITE,
    requestBody: { description, content },
    responses: { 200: { description: "Written." }, ...WRITE_ERRORS },
  };
}

function remove(operationId: string, summary: string): Operation {
  return { operationId, summary, parameters: WRITE, responses: DONE };
}

function invoke(operationId: string, summary: string): Operation {
  return {
    operationId,
    summary,
    parameters: parameters("idempotencyKey", "prefer"),
    requestBody: PAYLOAD,
    responses: CALL_RESPONSES,
  };
}

const OBJECTS: Paths = {
  "/objects": {
    get: list("listObjects", "List objects", "ObjectPage", [
      ...parameters("prefix", "index", "where", "select", "reverse"),
      ...READ,
    ]),
  },
  "/objects/{oid}": {
    get: {
      operationId: "getObject",
      summary: "Read an object",
      parameters: [...parameters("rows", "ifChanged"), ...READ],
      responses: versioned("ObjectData", PROTOBUF),
    },
    put: write(
      "putObject",
      "Create an object, or set the given entries and keep the others",
      "ObjectData",
      "Both binary types hold an oprc.ObjData.",
    ),
    delete: remove("deleteObject", "Delete an object, if it exists"),
  },
  "/objects/{oid}/entries": {
    get: list("listEntries", "List entries with their values", "EntryPage", [
      ...parameters("prefix", "start", "end", "reverse"),
      ...READ,
    ]),
  },
  "/objects/{oid}/entries/{key}": {
    get: {
      operationId: "getEntry",
      summary: "Read an entry",
      parameters: [...parameters("ifChanged"), ...READ],
      responses: versioned("Value", BYTES),
    },
    put: write(
      "putEntry",
      "Set an entry, and create the object if needed",
      "Value",
      "Protobuf is an oprc.ValData. Any type but JSON and protobuf holds the bytes of the value.",
    ),
    delete: remove("deleteEntry", "Delete an entry, if it exists"),
  },
  "/objects/{oid}/erasure": {
    put: {
      operationId: "eraseObject",
      summary: "Erase an object with its calls and files, and close its id",
      parameters: parameters("force"),
      responses: ERASURE,
    },
    delete: { operationId: "releaseObject", summary: "Release an erased id", responses: ERASURE },
  },
  "/objects/{oid}/batch-set": {
    post: write(
      "setEntries",
      "Set and delete entries atomically",
      "Batch",
      "Both binary types hold an oprc.BatchSetValuesRequest.",
    ),
  },
};

const FILES: Paths = {
  "/objects/{oid}/files/{key}": {
    get: {
      operationId: "getFile",
      summary: "Get the URL of a file",
      parameters: parameters("redirect"),
      responses: {
        200: answer("A presigned GET.", "Download"),
        303: {
          description: "A redirect to a presigned GET.",
          headers: { Location: { required: true, schema: TEXT } },
        },
        ...READ_ERRORS,
      },
    },
    post: {
      operationId: "beginUpload",
      summary: "Begin the upload of a file",
      requestBody: { required: true, content: json(schemaRef("UploadRequest")) },
      responses: { 200: answer("The blob's name and a presigned PUT.", "Upload"), ...WRITE_ERRORS },
    },
  },
};

function watchOf(
  operationId: string,
  summary: string,
  events = '`result` with `{"value"}`',
  requestBody: Part = PAYLOAD,
): Paths[string] {
  const description = `Events ${events}, until an \`error\`.`;
  const responses = { 200: { description, content: EVENTS }, ...CALL_ERRORS };
  return { post: { operationId, summary, requestBody, responses } };
}

const STREAMS: Paths = {
  "/watches/{fn}": watchOf("watchStatelessMethod", "Stream the results of a stateless method"),
  "/objects/{oid}/watches/{fn}": watchOf("watchMethod", "Stream the results of a readonly method"),
  "/objects/{oid}/feeds/{fn}": watchOf(
    "followFeed",
    "Follow the table that a method grants",
    "`rows`",
  ),
  "/objects/{oid}/presence/{fn}": watchOf(
    "joinPresence",
    "Join the presence that a method grants",
    "`joined`, `members` and `changes`",
    JOINING,
  ),
  "/objects/{oid}/streams/{fn}": {
    post: {
      operationId: "streamCall",
      summary: "Call a method, and stream what it emits",
      parameters: parameters("idempotencyKey"),
      requestBody: PAYLOAD,
      responses: {
        200: {
          description: "Events `chunk`, `reset` and `gap`, until a `result` or an `error`.",
          content: EVENTS,
        },
        ...CALL_ERRORS,
      },
    },
  },
  "/objects/{oid}/changes": {
    get: {
      operationId: "watchVersion",
      summary: "Stream the versions of an object",
      responses: {
        200: {
          description: 'Events `change` with `{"version"}`, until an `error`.',
          content: EVENTS,
        },
        ...READ_ERRORS,
      },
    },
  },
};

const OWN_CALLS: Paths = {
  "/objects/{oid}/results/{fn}/async/{id}/interrupt": {
    post: {
      operationId: "interruptOwnCall",
      summary: "Interrupt an interruptible workflow that you have started",
      responses: DONE,
    },
  },
};

function functionsAt(path: string, owner: "Class" | "Object"): Paths {
  return {
    [`${path}/invokes`]: { post: invoke(`invoke${owner}Default`, "Call the default function") },
    [`${path}/invokes/{fn}`]: { post: invoke(`invoke${owner}`, "Call a function") },
    [`${path}/invokes/{fn}/async/{id}`]: {
      put: {
        operationId: `queue${owner}Call`,
        summary: "Queue a call under an id of your choice",
        requestBody: PAYLOAD,
        responses: { 202: responseRef("Pending"), ...CALL_ERRORS },
      },
    },
    [`${path}/results/{fn}/async/{id}`]: {
      get: {
        operationId: `get${owner}Result`,
        summary: "Read the result of a queued call",
        responses: CALL_RESPONSES,
      },
    },
  };
}

const RESUME: Paths = {
  "/resume-calls": {
    post: {
      operationId: "resumeCalls",
      summary: "End the pause that a restore has left",
      parameters: parameters("discard"),
      responses: { 200: answer("Repeat it until `paused` is 0.", "CallsResumed"), ...WRITE_ERRORS },
    },
  },
};

function storedCallsAt(path: string, owner: "Class" | "Object"): Paths {
  const filters = parameters(
    "state",
    "kind",
    "function",
    ...(owner === "Class" ? (["sample"] as const) : []),
  );
  return {
    [`${path}/calls`]: { get: list(`list${owner}Calls`, "List stored calls", "CallPage", filters) },
    [`${path}/calls/{id}`]: {
      get: {
        operationId: `get${owner}Call`,
        summary: "Read a stored call with its argument and steps",
        parameters: parameters("acceptCode", "decisions", "replay"),
        responses: { 200: answer("The call.", "CallDetail"), ...READ_ERRORS },
      },
    },
    [`${path}/calls/{id}/cancel`]: {
      post: {
        operationId: `cancel${owner}Call`,
        summary: "Cancel a stored call, or remove a dead letter",
        responses: DONE,
      },
    },
    [`${path}/calls/{id}/interrupt`]: {
      post: {
        operationId: `interrupt${owner}Call`,
        summary: "Make the open waits of a workflow throw Interrupted",
        responses: DONE,
      },
    },
    [`${path}/calls/{id}/retry`]: {
      post: {
        operationId: `retry${owner}Call`,
        summary: "Run a stored call now, or queue a dead letter again",
        parameters: parameters("acceptCode", "decisions"),
        responses: { 200: answer("The next attempt accepts the code.", "CodeAccepted"), ...DONE },
      },
    },
  };
}

/** The operations by their tag. */
export const CLASS_OPERATIONS: Readonly<Record<string, Paths>> = {
  Objects: OBJECTS,
  Files: FILES,
  Functions: {
    ...functionsAt("/objects/{oid}", "Object"),
    ...functionsAt("", "Class"),
    ...OWN_CALLS,
  },
  Streams: STREAMS,
  Calls: { ...storedCallsAt("/objects/{oid}", "Object"), ...storedCallsAt("", "Class"), ...RESUME },
};
