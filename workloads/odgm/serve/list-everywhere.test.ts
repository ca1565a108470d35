// Tests a query while a deploy or a move has reached only some members.
import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { NOTHING_HIDDEN } from "#workloads/core/grid/entries/index.ts";

import { refuse } from "../base/errors.ts";
import type { Member } from "../member/member.ts";
import { decodeObjectList } from "./decode.ts";
import { answerEverywhere, type Everywhere } from "./list-everywhere.ts";
import { encodePage } from "./pages.ts";
import { prepareQuery } from "./queries.ts";

const OLD = { name: "open", fields: ["state"], initial: ["null"] };
const NEW = { name: "open", fields: ["day"], initial: ["null"] };

function collectionWith(indexes: readonly IndexDefinition[]) {
  const settings = { callFormat: CALL_FORMAT, resolvedClassJson: JSON.stringify({ indexes }) };
  return { name: "shop.Cart", isHashed: true, spec: create(CollectionSpecSchema, settings) };
}

/** The outcome of a first page, whose only partition is on a member with these indexes. */
function outcomeWith(indexes: readonly IndexDefinition[], redirects = 0): Promise<string> {
  const answer = (request: Uint8Array): readonly Uint8Array[] => {
    if (redirects-- > 0) throw refuse("WRONG_PARTITION", "the object has moved");
    const prepare = (json: string) => prepareQuery(json, collectionWith(indexes), NOTHING_HIDDEN);
    return encodePage([], decodeObjectList(request, prepare).page);
  };
  const link = {
    request: ({ request }: { request: Uint8Array }) => Promise.resolve(request).then(answer),
  };
  const own = collectionWith([OLD]);
  const query = prepareQuery('{"index":"open"}', own, NOTHING_HIDDEN);
  const owners = [{ kind: "remote", member: {}, others: [], partition: 0 }];
  // Of a member, a call and a collection, the listing needs only these fields.
  const member = { peers: { linkTo: () => link } } as unknown as Member;
  const wanted = {
    call: { timeoutMs: 1_000, headers: {} },
    collection: { ...own, owners, slotSpans: [[{ first: 0, last: 4095 }]] },
    page: { prefix: "", after: undefined, limit: 10, query },
  } as unknown as Everywhere;
  return new Promise((resolve) => {
    answerEverywhere(member, wanted, {
      ok: () => resolve("a page"),
      fail: ({ code }) => resolve(code),
    });
  });
}

it.each([
  ["has a newer definition too", "a page", [OLD, NEW]],
  ["has only another definition", "INDEX_NOT_READY", [NEW]],
  ["lacks the index", "INDEX_NOT_READY", []],
])("a query for which another member %s gives %s", async (_, outcome, indexes) => {
  expect(await outcomeWith(indexes)).toBe(outcome);
});

it("repeats a page that meets a move which its generation lacks", async () => {
  expect(await outcomeWith([OLD], 1)).toBe("a page");
});
