// The header, the navigation and the state of the connection, around every page.
import {
  Alert,
  AppShell,
  Burger,
  Button,
  Group,
  NativeSelect,
  NavLink,
  Text,
  useMantineColorScheme,
  type MantineColorScheme,
} from "@mantine/core";
import { useDidUpdate, useDisclosure, useWindowEvent } from "@mantine/hooks";
import { useRef, type ReactNode } from "react";

import { useInfo } from "./client/gateway.ts";
import { useCluster } from "./client/use-cluster.ts";
import { useRoute } from "./client/use-route.ts";
import icon from "./icon.svg";
import { hrefOf, KIND_PAGES, type Route } from "./model/routes.ts";
import { Note } from "./parts/layout.tsx";
import { State } from "./parts/status.tsx";
import { PageBoundary, pageOf } from "./router.tsx";

const MENU = {
  Applications: ["Packages", "Objects", "Calls"],
  Storage: ["Nodes", "Disks", "Volumes", "Snapshots", "Buckets"],
  Reference: ["Resources", "Runbooks"],
};
const LINK_STATES = {
  connecting: "Connecting",
  live: "Connected",
  lost: "Disconnected",
  refused: "Refused",
};
const SCHEMES = [
  { value: "auto", label: "System" },
  { value: "light", label: "Light" },
  { value: "dark", label: "Dark" },
];

/** The whole application. */
export function Shell(): ReactNode {
  const route = useRoute();
  const { link } = useCluster();
  const [isMenuOpen, menu] = useDisclosure();
  const main = useRef<HTMLElement>(null);
  const page = hrefOf(route.path);
  const focusPage = (): void => main.current?.focus({ preventScroll: true });
  useDidUpdate(() => {
    menu.close();
    scrollTo(0, 0);
    focusPage();
  }, [page]);
  useWindowEvent("keydown", focusSearch);
  return (
    <AppShell
      header={{ height: 52 }}
      navbar={{ width: 180, breakpoint: "sm", collapsed: { mobile: !isMenuOpen } }}
      padding="lg"
    >
      <Button className="skip" onClick={focusPage}>
        Skip to the page
      </Button>
      <AppShell.Header>
        <Group h="100%" px="md" gap="sm" wrap="nowrap">
          <Burger
            opened={isMenuOpen}
            onClick={menu.toggle}
            hiddenFrom="sm"
            size="sm"
            aria-label="Menu"
          />
          <Header />
        </Group>
      </AppShell.Header>
      <AppShell.Navbar p="xs">
        <Menu route={route} />
      </AppShell.Navbar>
      <AppShell.Main ref={main} tabIndex={-1}>
        {link === "connecting" && <Note>Connecting…</Note>}
        {link === "refused" && (
          <Alert color="red" title="The token is missing or out of date">
            Open the address that <code>oaas console</code> or <code>oaas dev</code> printed. Each
            start prints a new one.
          </Alert>
        )}
        {link === "lost" && (
          <Alert color="red" mb="md" title="The connection to the console's server is lost">
            Resources show their last known state, and the page reconnects by itself. Check that the
            command is still running.
          </Alert>
        )}
        {(link === "live" || link === "lost") && (
          <div data-link={link}>
            <PageBoundary key={page}>{pageOf(route)}</PageBoundary>
          </div>
        )}
      </AppShell.Main>
    </AppShell>
  );
}

function focusSearch(event: KeyboardEvent): void {
  if (event.key !== "/" || document.activeElement?.closest("input, textarea, [role=dialog]"))
    return;
  event.preventDefault();
  document.querySelector<HTMLElement>("input[type=search]")?.focus();
}

function Header(): ReactNode {
  const info = useInfo();
  const { link } = useCluster();
  const { colorScheme, setColorScheme } = useMantineColorScheme();
  const scope = info?.mode === "dev" ? "oaas dev" : (info?.namespace ?? "all namespaces");
  return (
    <>
      <img src={icon} alt="" width={26} height={26} />
      <Text fw={650} w={134} visibleFrom="sm">
        OaaS console
      </Text>
      <Text size="sm" flex={1} truncate>
        {info && (
          <>
            <b>{info.name}</b> · {scope}
          </>
        )}
      </Text>
      <State state={LINK_STATES[link]} />
      <NativeSelect
        size="xs"
        aria-label="Color scheme"
        data={SCHEMES}
        value={colorScheme}
        onChange={({ target }) => setColorScheme(target.value as MantineColorScheme)}
      />
    </>
  );
}

function Menu({ route }: { readonly route: Route }): ReactNode {
  const isDev = useInfo()?.mode === "dev";
  const [section, kind = ""] = route.path;
  const current =
    section === "classes" ? "packages" : (KIND_PAGES.get(kind)?.toLowerCase() ?? section);
  const entry = (label: string, to = label.toLowerCase()): ReactNode => (
    <NavLink
      key={to}
      label={label}
      href={hrefOf([to])}
      aria-current={to === current ? "page" : undefined}
      py={6}
      bdrs="sm"
    />
  );
  return (
    <>
      {entry("Overview", "")}
      {Object.entries(MENU)
        .filter(([group]) => !isDev || group !== "Storage")
        .map(([group, labels]) => (
          <div key={group}>
            <Text size="xs" fw={600} c="dimmed" px="sm" mt="md" mb={4}>
              {group}
            </Text>
            {labels.map((label) => entry(label))}
          </div>
        ))}
    </>
  );
}
