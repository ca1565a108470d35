// Moves the token from the printed address to local storage, where new tabs find it. That storage
// belongs to one port; a cookie would be sent to every port of the host.
const KEY = "oaas-console-token";

function tokenInAddress(): string | undefined {
  return /^#token=([\w.~-]+)/.exec(location.hash)?.[1];
}

function takeToken(): string {
  const given = tokenInAddress();
  if (given === undefined) return localStorage.getItem(KEY) ?? "";
  localStorage.setItem(KEY, given);
  history.replaceState(null, "", "#/");
  return given;
}

/** Empty if the printed address has never been opened in this browser. */
export const TOKEN = takeToken();

// A restarted server prints a new token. Opening it in any tab reconnects all of them.
addEventListener("hashchange", () => {
  if (tokenInAddress() !== undefined) location.reload();
});
addEventListener("storage", ({ key }) => {
  if (key === KEY) location.reload();
});
