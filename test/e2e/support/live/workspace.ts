// The examples document and chat as one project. Its page shows both of their components with one
// client, so that a tab has three feeds, two memberships and a watch.
import { appendFile, cp, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { Example, EXAMPLES } from "#test/guides/examples/project.ts";

/** The address has the token after "#", and may name another gateway after "?". */
const MAIN = `import { connect } from "oaas/client";
import { useWatch } from "oaas/react";
import { createRoot } from "react-dom/client";

import { Chat } from "./chat.tsx";
import { Editor } from "./editor.tsx";

const { gateway, namespace } = await (await fetch("config.json")).json();
const [url, token] = [location.search.slice(1) || gateway, location.hash.slice(1)];
const client = connect({ url, namespace, token, retryMs: Infinity, ordered: true });
onhashchange = () => client.authenticate(location.hash.slice(1));
const [remote, room] = [client.object("document.Doc", "notes"), client.object("document.Room", "general")];
const onError = (error) => error && console.error(error);
// The editor stays mounted through a change of user, so it must forget by itself.
function Page() {
  const userId = useWatch(room, "me").data?.id;
  return (
    <>
      <Editor remote={remote} userId={userId} />
      {userId && <Chat key={userId} room={room} userId={userId} onError={onError} />}
    </>
  );
}
createRoot(document.querySelector("main")).render(<Page />);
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
