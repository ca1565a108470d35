// The client under test, of this tree or of a release, and the surroundings in which it runs.
import type * as Sdk from "#workloads/sdk/client/index.ts";

import type { Argument, Gateway } from "./gateway.ts";
import type { Scene } from "./scene.ts";
import type { Login } from "./tokens.ts";

/** The class of the model. `pay` is durable, and ends after the `confirm` with its negated id. */
export interface Shop {
  write(argument: Argument): string;
  read(argument: Argument): string;
  pay(argument: Argument): string;
  confirm(argument: Argument): string;
  tell(argument: Argument): string;
  list(argument: Argument): readonly string[];
  rows(argument: Argument): Sdk.Feed<string>;
  enter(argument: Argument): Sdk.Presence<string>;
}

/** One page with one client. */
export interface Page {
  readonly scene: Scene;
  readonly gateway: Gateway;
  readonly login: Login;
  readonly sdk: typeof Sdk;
  readonly client: ReturnType<typeof Sdk.connect>;
  readonly retryMs: number;
  /** Whether the client keeps strict order. */
  readonly isOrdered: boolean;
  readonly admitsAnonymous: boolean;
}
