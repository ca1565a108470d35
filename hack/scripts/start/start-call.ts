// The calls of `npm start` to its sample.
import { waitFor } from "#hack/cluster/wait.ts";

/**
 * Posts JSON and returns the status and body of a successful answer. A gateway may learn of a class
 * after its package is Ready, so NO_CLASS is retried. No other failure is: the call may have run.
 */
export async function postWhenRouted(
  url: string,
  body: string,
  {
    deadlineMs = 30_000,
    headers = {},
  }: { deadlineMs?: number; headers?: Record<string, string> } = {},
): Promise<string> {
  const what = `POST ${new URL(url).pathname}`;
  const { answer } = await waitFor(
    async () => {
      const sent = post(url, body, headers);
      // A rejection is thrown further down, because waitFor would retry if it were thrown here.
      const [result] = await Promise.allSettled([sent]);
      const seen = result.status === "fulfilled" ? result.value : undefined;
      return seen?.status === 404 && seen.text.includes('"NO_CLASS"')
        ? { done: false, why: seen.text }
        : { done: true, value: { answer: sent } };
    },
    { what: `the gateway to know the class of ${what}`, deadlineMs },
  );
  const { ok, status, text } = await answer;
  if (!ok) throw new Error(`${what}: ${status} ${text}`);
  return `${status} ${text}`;
}

interface Answer {
  readonly ok: boolean;
  readonly status: number;
  readonly text: string;
}

async function post(url: string, body: string, headers: Record<string, string>): Promise<Answer> {
  const answer = await fetch(url, {
    method: "POST",
    body,
    headers: { "content-type": "application/json", ...headers },
    signal: AbortSignal.timeout(30_000),
  });
  return { ok: answer.ok, status: answer.status, text: await answer.text() };
}
