// Starts the console's web application.
import "@mantine/core/styles.css";
import "./style.css";

import { createTheme, MantineProvider } from "@mantine/core";
import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { createRoot } from "react-dom/client";

import { connectCluster } from "./client/use-cluster.ts";
import { Shell } from "./shell.tsx";

const theme = createTheme({
  primaryColor: "indigo",
  primaryShade: 8,
  respectReducedMotion: true,
  components: { Modal: { defaultProps: { closeButtonProps: { "aria-label": "Close" } } } },
});

// The server is on loopback, so it also answers while the browser is offline. No answer is kept
// after its page closes, because it would be shown as current on the next visit.
const queries = new QueryClient({
  defaultOptions: {
    queries: { retry: false, gcTime: 0, networkMode: "always" },
    mutations: { networkMode: "always" },
  },
});

connectCluster();
createRoot(document.getElementById("root") ?? document.body).render(
  <MantineProvider theme={theme} defaultColorScheme="auto">
    <QueryClientProvider client={queries}>
      <Shell />
    </QueryClientProvider>
  </MantineProvider>,
);
