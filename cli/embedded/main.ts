// The embedded platform as a program of its own, for `oaas/testing`. It serves a project as it is
// at the start. The processes of the classes run this file too, so that it is a single program.
import { CLASS_ARGUMENT } from "./protocol.ts";

if (process.argv[2] === CLASS_ARGUMENT) {
  await import("../dev/class/main.ts");
} else {
  const { runEmbedded } = await import("./program.ts");
  await runEmbedded([import.meta.filename, CLASS_ARGUMENT]);
}
