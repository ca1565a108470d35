// What functions get that members carry out by themselves.
import type { Logger } from "#api/base/index.ts";
import type { ObjectInvocationRequest } from "#api/gen/oprc-invoke_pb.ts";
import type { Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../../base/call.ts";
import type { Time } from "../../base/timers.ts";
import type { DeliveryRoutes } from "../../events/deliver.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type { Job } from "../function-call.ts";

/** What they run on. */
export interface InnerHost {
  readonly collection: (cls: string) => ServedCollection;
  /** Calls of this program. */
  readonly call: (call: DataCall, respond: Responder) => Cancel;
  readonly routes: DeliveryRoutes;
  readonly time: Time;
  readonly log: Logger;
}

/** A call of such a function. */
export interface InnerJob extends Job {
  readonly request: ObjectInvocationRequest;
}
