// The embedded platform as a program of its own, for `oaas/testing` and for `docker run`. The
// processes of the classes run this file too, because an image has a single program.
import { CLASS_ARGUMENT } from "./protocol.ts";

if (process.argv[2] === CLASS_ARGUMENT) {
  await import("../dev/class/main.ts");
} else {
  const { runEmbedded } = await import("./program.ts");
  await runEmbedded([import.meta.filename, CLASS_ARGUMENT]);
}
