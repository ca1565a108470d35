// The actions that a plan requests in addition to server-side apply.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { DataWrite } from "#controllers/objects/index.ts";

import type { AskedTurn, SeenTarget } from "./observed.ts";

/** Hands a committed generation to a member. */
export interface ApplyCall {
  readonly kind: "apply";
  readonly target: SeenTarget;
  readonly spec: CollectionSpec;
  /** All voters of `spec` are lost, so a former voter must delete its replica of the meta group. */
  readonly votersLost?: true;
}

/** A call that the controller makes besides server-side apply. All are idempotent. */
export type CollectionCall =
  | {
      readonly kind: "issue-certificate";
      readonly secretName: string;
      readonly identity: string;
      /** Additional entries of the Secret. */
      readonly extra?: Readonly<Record<string, string>>;
    }
  | DataWrite
  | {
      readonly kind: "format";
      readonly target: SeenTarget;
      readonly collection: string;
      readonly identity: string;
    }
  | {
      readonly kind: "propose";
      readonly target: SeenTarget;
      readonly expected: bigint;
      readonly spec: CollectionSpec;
    }
  | {
      /** Initializes an empty meta group with the generation that another member serves. */
      readonly kind: "adopt-generation";
      readonly from: SeenTarget;
      readonly to: SeenTarget;
    }
  | ApplyCall
  | { readonly kind: "resign"; readonly target: SeenTarget; readonly seconds: number }
  | {
      /**
       * Makes `target` give up its leaderships, then reads the status of `everyone` again. The next
       * pass sees the answers.
       */
      readonly kind: "ask-turn";
      readonly target: SeenTarget;
      readonly seconds: number;
      readonly everyone: readonly SeenTarget[];
      readonly turn: AskedTurn;
    }
  | { readonly kind: "end-turn"; readonly untilMs: number }
  | {
      readonly kind: "grow-claim";
      readonly name: string;
      readonly uid: string;
      readonly size: string;
    }
  | {
      readonly kind: "delete-claim";
      readonly name: string;
      readonly uid: string;
      /** Set if the claim must stay should it have been bound since it was observed. */
      readonly resourceVersion?: string | undefined;
    }
  | {
      /** Deletes the StatefulSet, so that the next pass makes it with another claim template. */
      readonly kind: "delete-set";
      readonly name: string;
      readonly uid: string;
      readonly keepsPods: boolean;
    }
  | { readonly kind: "restart-pod"; readonly name: string; readonly uid: string };
