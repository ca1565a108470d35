// Deliberate bugs in the callbacks and slots on which requests run.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const inSimulation = testsOf("test/simulation/volume/simulation.test.ts");
const inIo = testsOf("workloads/rawstor/volume/volume-io.test.ts");
const inFrames = testsOf("test/conformance/ost/frames.test.ts");
const inCalls = testsOf("workloads/rawstor/call-slots.test.ts");
const inSlots = testsOf("workloads/csi-driver/device/request-slots.test.ts");

/** The mutants of the request path. */
export const REQUEST_PATH_MUTANTS: readonly Mutant[] = [
  {
    id: "write-not-counted",
    breaks: "a target loses unflushed writes and the client does not notice",
    file: "workloads/rawstor/volume/copy-link.ts",
    find: "if (!needsAllWrites(request) && !request.isSync) this.#changeCount += 1;",
    replace: "",
    killers: [
      inSimulation("reads nothing from a last copy that lost writes until a flush has told so"),
    ],
  },
  {
    id: "effects-overtake",
    breaks: "the effects that a callback causes overtake earlier ones",
    file: "workloads/rawstor/volume/volume-io.ts",
    find: "this.#effects = queue;",
    replace: "",
    killers: [inIo("performs the effects of one input before those that a callback causes")],
  },
  {
    id: "frames-overtake",
    breaks: "a frame is sent into the middle of those that the stream still holds",
    file: "workloads/platform/sockets/frame-writer.ts",
    find: "socket.writableLength > 0 || socket.writableCorked > 0",
    replace: "socket.writableCorked > 0",
    killers: [inFrames("frames that the kernel has no room for are neither lost nor overtaken")],
  },
  {
    id: "answer-for-another-call",
    breaks: "a repeated answer completes the next call in its slot",
    file: "workloads/rawstor/call-slots.ts",
    find: "slot.receiver !== undefined && slot.cid === cid ?",
    replace: "slot.receiver !== undefined ?",
    killers: [
      inCalls("does not take a repeated answer for that of the next call in the same slot"),
    ],
  },
  {
    id: "late-result-answers",
    breaks: "a request that timed out is answered a second time",
    file: "workloads/csi-driver/device/request-slots.ts",
    find: "slot.isAbandoned = true;",
    replace: "",
    killers: [inSlots("the late result of a request that timed out answers no other request")],
  },
];
