// Chooses the page for an address.
import { Component, type ReactNode } from "react";

import { parseId } from "#api/workload/oaas/classes/object-ids.ts";

import type { Route } from "./model/routes.ts";
import { BucketsPage } from "./pages/buckets.tsx";
import { CallPage, CallsPage } from "./pages/calls.tsx";
import { ClassPage } from "./pages/class.tsx";
import { DisksPage, NodesPage } from "./pages/disks.tsx";
import { ObjectPage } from "./pages/object.tsx";
import { ObjectsPage } from "./pages/objects.tsx";
import { OverviewPage } from "./pages/overview.tsx";
import { PackagesPage } from "./pages/packages.tsx";
import { ResourcePage, ResourcesPage } from "./pages/resources.tsx";
import { RunbookPage } from "./pages/runbook.tsx";
import { SnapshotsPage, VolumesPage } from "./pages/volumes.tsx";
import { Page } from "./parts/layout.tsx";
import { Failure } from "./parts/status.tsx";

/** The page of a route. */
export function pageOf({ path, query }: Route): ReactNode {
  const [section, first = "", second = "", ...rest] = path;
  const last = rest.join("/");
  const cls = { namespace: first, id: second, partition: query["partition"] || undefined };
  switch (section) {
    case "":
      return <OverviewPage />;
    case "packages":
      return <PackagesPage />;
    case "classes":
      return <ClassPage cls={cls} />;
    case "objects": {
      if (last === "") return <ObjectsPage />;
      const id = parseId("Exact", last);
      if (id.kind === "ok") return <ObjectPage cls={cls} id={last} />;
      return (
        <Page title="Invalid id">
          <Failure>{id.message}</Failure>
        </Page>
      );
    }
    case "calls":
      return last === "" ? <CallsPage /> : <CallPage cls={cls} id={last} />;
    case "nodes":
      return <NodesPage />;
    case "disks":
      return <DisksPage />;
    case "volumes":
      return <VolumesPage />;
    case "snapshots":
      return <SnapshotsPage />;
    case "buckets":
      return <BucketsPage />;
    case "resources":
      return last === "" ? (
        <ResourcesPage />
      ) : (
        <ResourcePage kind={first} namespace={second} name={last} />
      );
    case "runbooks":
      return <RunbookPage name={first} entry={second} />;
    default:
      return (
        <Page title="Page not found">
          <a href="#/">Go to the overview</a>
        </Page>
      );
  }
}

/** Shows an exception of a page in its place, so that the navigation stays usable. */
export class PageBoundary extends Component<{ readonly children: ReactNode }> {
  override state: { readonly error?: string } = {};

  static getDerivedStateFromError(error: unknown): PageBoundary["state"] {
    return { error: String(error) };
  }

  override render(): ReactNode {
    const { error } = this.state;
    return error === undefined ? (
      this.props.children
    ) : (
      <Failure>This page cannot be shown. {error}</Failure>
    );
  }
}
