// The contents of the npm package for web pages, which has none of the server's dependencies.
import type { Contents } from "./contents.ts";

/** The package for callers of classes. */
export const CLIENT: Contents = {
  name: "oaas-client",
  description: "Calls and watches OaaS objects, with hooks for React and the AI SDK",
  entries: /^\.\/(client|react)\b/,
  renamed: { "./client": ".", "./client/ai": "./ai" },
  commands: [],
  programs: [],
  optionalPeers: /^(react|ai|@ai-sdk\/react)$/,
  peerRanges: { react: ">=18", ai: "^7.0.187", "@ai-sdk/react": "^4.0.192" },
  frontPage: "hack/package/client-page.md",
  copied: [],
  built: {},
};
