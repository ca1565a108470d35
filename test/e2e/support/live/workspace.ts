// The examples document and chat as one project. Its page shows both of their components with one
// client, so that a tab has three feeds and two memberships.
import { appendFile, cp, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { Example, EXAMPLES } from "#test/guides/examples/project.ts";

const MAIN = `import { connect } from "oaas/client";
import { createRoot } from "react-dom/client";

import { Chat } from "./chat.tsx";
import { Editor } from "./editor.tsx";

const { gateway, namespace } = await (await fetch("config.json")).json();
const client = connect({ url: gateway, namespace, token: location.hash.slice(1), retryMs: Infinity });
const [remote, room] = [client.object("document.Doc", "notes"), client.object("document.Room", "general")];
const userId = await remote.open();
const onError = (error) => error && console.error(error);
createRoot(document.querySelector("main")).render(
  <>
    <Editor remote={remote} userId={userId} />
    <Chat room={room} userId={userId} onError={onError} />
  </>,
);
`;

/** Ten blinking carets would keep a small machine busy. */
const LAYOUT = `body { max-width: none; caret-color: transparent; }
main { flex-direction: row; gap: 2rem; }
#document { flex: 2; overflow-y: auto; }
`;

/** An installed project with the classes document.Doc and document.Room, in one grid. */
export async function copyWorkspace(): Promise<Example> {
  const example = await Example.copy("document");
  const own = (file: string): string => join(example.folder, file);
  const ofChat = (file: string): string => join(EXAMPLES, "chat", file);
  for (const file of ["room.ts", "page/chat.tsx"]) await cp(ofChat(file), own(file));
  // Both files end with the entry of their class.
  for (const [file, start] of [
    ["oaas.yaml", "    - { name: room"],
    ["oaas-rules.yaml", "  - name: Room"],
  ] as const) {
    const text = await readFile(ofChat(file), "utf8");
    await appendFile(own(file), text.slice(text.indexOf(start)));
  }
  // The nodes have few disks, which later suites need.
  await example.edit("oaas.yaml", "replicas: 3", "replicas: 3, deletionPolicy: Delete");
  // This selects the production build of React.
  await example.edit("package.json", "--servedir", "--minify --servedir");
  const style = "page/public/style.css";
  await appendFile(own(style), (await readFile(ofChat(style), "utf8")) + LAYOUT);
  await writeFile(own("page/main.tsx"), MAIN);
  return example;
}
