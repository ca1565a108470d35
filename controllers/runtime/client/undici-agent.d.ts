// Declares undici's agent module, so that it can be imported alone. The package's index also loads
// fetch, WebSocket, cache and mocks, which cost 12 MB and 100 ms at every start.
// undici-agent.test.ts checks this against the pinned version.
declare module "undici/lib/dispatcher/agent.js" {
  import type { Agent as UndiciAgent } from "undici";
  const Agent: typeof UndiciAgent;
  type Agent = UndiciAgent;
  export default Agent;
}
