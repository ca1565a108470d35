// Runs test files with Jest's own framework, but loads each module once per worker. Jest gives every
// file a new sandbox and loads its imports again, which takes twice as long as a unit test itself.
// Here the sandbox of a worker's first file serves the later ones too. So a test must restore every
// global that it changes; spies, fake timers and the timeout are reset for it.
import { createRequire } from "node:module";

const require = createRequire(import.meta.url);
const runCircus = require("jest-circus/runner").default;

/** The first file's environment and runtime, once there was one. */
let shared;

function keep(environment, runtime) {
  environment.teardown = runtime.teardown = () => undefined;
  const circus = runtime.requireInternalModule(require.resolve("jest-circus"));
  const { global } = environment;
  // The running framework is a second copy of that module, and shows its state only to handlers.
  let state = {};
  circus.addEventHandler((_event, current) => void (state = current));
  // The framework adds handlers for each file, and does not remove them.
  const handlers = global[Symbol.for("EVENT_HANDLERS")];
  const { length } = handlers;
  const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = global;
  const reset = () => {
    environment.fakeTimersModern.useRealTimers();
    runtime.restoreAllMocks();
    // Restoring a spy on a fake timer puts the fake one back.
    Object.assign(global, { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate });
    global[Symbol.for("TEST_TIMEOUT_SYMBOL")] = undefined;
    handlers.length = length;
    circus.resetState();
    Object.assign(state, circus.getState());
    // Jest refuses imports after the last test of a file.
    runtime.enterTestCode();
  };
  return { environment, runtime, reset };
}

export default async function run(globalConfig, config, environment, runtime, ...file) {
  // A watching Jest must load a file again after an edit.
  if (globalConfig.watch || globalConfig.watchAll) {
    return runCircus(globalConfig, config, environment, runtime, ...file);
  }
  shared ??= keep(environment, runtime);
  shared.environment.global.console = environment.global.console;
  try {
    return await runCircus(globalConfig, config, shared.environment, shared.runtime, ...file);
  } finally {
    shared.reset();
  }
}
