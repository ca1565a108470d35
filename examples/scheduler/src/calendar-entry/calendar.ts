// The client of the calendar's HTTP API.

/** One request. Repeating it does no harm. */
export interface Call {
  readonly method: "GET" | "PUT" | "DELETE";
  readonly id: string;
  readonly token: string;
  readonly text?: string;
}

/** Makes a request. Returns the answer's text, or undefined if there is no such entry. */
export type Calendar = (call: Call, signal: AbortSignal) => Promise<string | undefined>;

/** The calendar at this URL. */
export function httpCalendar(url: string): Calendar {
  return async ({ method, id, token, text }, signal) => {
    const headers = { authorization: `Bearer ${token}` };
    const response = await fetch(`${url}/${id}`, { method, headers, body: text ?? null, signal });
    const answer = await response.text();
    if (response.status === 404 && method !== "PUT") return undefined;
    if (!response.ok) throw new Error(`the calendar answered ${method} with ${response.status}`);
    return answer;
  };
}
