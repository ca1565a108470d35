// The rate at which workflows start and finish, beside the same workflow in Restate.
import { ROOT } from "#test/integration/cli/project-folder.ts";

import {
  installPeers,
  OUR_COUNTER_WITH_ORDER,
  oursAt,
  PEER_VERSIONS,
  restateWith,
} from "../../classes/subjects.ts";
import { ORDINALS } from "../cluster.ts";
import { GatewayClient, type GatewayRequest } from "../gateway-client.ts";
import type { Faults } from "../ledger.ts";
import { objectIdOf } from "../objects.ts";
import { OBJECTS_PATH, type Bed, type Findings } from "./bed.ts";
import type { Comparison, Side } from "./rounds.ts";
import { alternate, CALLERS, comparisonOf, rateOf, rounded } from "./rounds.ts";

const RATIO_MIN = 2;
const WARM_UP_ROUNDS = 4;

type Address = (id: string) => Pick<GatewayRequest, "path" | "key">;

/** Compares the rates with three members on each side, and with one. */
export async function workflows(bed: Bed, faults: Faults): Promise<Findings> {
  const { isAlone, partitions, roundMs, say } = bed.options;
  if (!isAlone) await installPeers(say);
  const session = await bed.open(OUR_COUNTER_WITH_ORDER);
  const onRaft = sideOf(session.cluster.gateway, ourAddress(OBJECTS_PATH), faults);
  if (isAlone) return { figures: { perSecond: rounded(await onRaft(roundMs)) }, aims: {} };
  const threeMembers = await besideRestate(bed, onRaft, ORDINALS.length, faults);
  await bed.close(session);
  const dev = new GatewayClient(await bed.serve(oursAt(ROOT, process.env, OUR_COUNTER_WITH_ORDER)));
  const alone = sideOf(dev, ourAddress("/api/class/bench.Counter/objects"), faults);
  const oneMember = await besideRestate(bed, alone, 1, faults);
  await dev.close();
  const restate = PEER_VERSIONS["@restatedev/restate-server"];
  return {
    figures: { restate, callers: CALLERS, partitions, perSecond: { threeMembers, oneMember } },
    aims: {
      "rate with three members": threeMembers.ratio >= RATIO_MIN,
      "rate with one member": oneMember.ratio >= RATIO_MIN,
    },
  };
}

/** The key makes our call unique, as the id of a workflow does in Restate. */
function ourAddress(objectsPath: string): Address {
  return (id) => ({ path: `${objectsPath}/${id}/invokes/order`, key: id });
}

async function besideRestate(
  bed: Bed,
  ours: Side,
  members: number,
  faults: Faults,
): Promise<Comparison> {
  const start = restateWith(members, bed.options.partitions);
  const client = new GatewayClient(await bed.serve(start));
  const theirs = sideOf(client, (id) => ({ path: `/Order/${id}/run` }), faults);
  const pairs = await alternate([ours, theirs], bed.options, WARM_UP_ROUNDS);
  await client.close();
  await bed.stopServers();
  return comparisonOf(pairs);
}

/** Each call starts a workflow with a new id, and waits for its result. */
function sideOf(client: GatewayClient, addressOf: Address, faults: Faults): Side {
  let next = 0;
  return rateOf(async () => {
    const number = next++;
    const { path, key } = addressOf(objectIdOf(number));
    const result = await client.send({ method: "POST", path, key, json: { number } });
    const wanted = String((number + 1) * 2 + 3);
    if (result !== wanted) faults.add(`${path} has returned ${result}, not ${wanted}`);
  });
}
