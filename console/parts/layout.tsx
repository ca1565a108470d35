// The frame of a page and of its sections.
import { Breadcrumbs, Group, Paper, Stack, Text, Title } from "@mantine/core";
import { useDocumentTitle } from "@mantine/hooks";
import type { ReactNode } from "react";

import { ABSENT } from "../model/values.ts";

interface SectionProps {
  readonly title: string;
  readonly actions?: ReactNode;
  readonly children?: ReactNode;
}

interface PageProps extends SectionProps {
  readonly badge?: ReactNode;
  /** The breadcrumbs: links to the parent pages. */
  readonly trail?: readonly (readonly [label: string, href: string])[];
}

/** A page with its heading, which is also the title of the tab. */
export function Page({ title, badge, trail, actions, children }: PageProps): ReactNode {
  useDocumentTitle(`${title} · OaaS console`);
  return (
    <Stack>
      <div>
        {trail && (
          <Breadcrumbs mb={8}>
            {trail.map(([label, href]) => (
              <a key={href} href={href}>
                {label}
              </a>
            ))}
          </Breadcrumbs>
        )}
        <Group gap="sm">
          <Title order={1} size="h3" className="stored">
            {title}
          </Title>
          {badge}
          <Group ml="auto" gap="xs">
            {actions}
          </Group>
        </Group>
      </div>
      {children}
    </Stack>
  );
}

/** A card with a heading. */
export function Section({ title, actions, children }: SectionProps): ReactNode {
  return (
    <Paper component="section" aria-label={title} withBorder p="md" miw={0}>
      <Stack gap="xs">
        <Group justify="space-between">
          <Title order={2} size="h5" className="stored">
            {title}
          </Title>
          {actions}
        </Group>
        {children}
      </Stack>
    </Paper>
  );
}

/** Labeled values. */
export function Facts({
  facts,
}: {
  readonly facts: Readonly<Record<string, ReactNode>>;
}): ReactNode {
  return (
    <Paper component="dl" withBorder p="md" className="facts">
      {Object.entries(facts).map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value ?? ABSENT}</dd>
        </div>
      ))}
    </Paper>
  );
}

/** Secondary text. */
export function Note({ children }: { readonly children: ReactNode }): ReactNode {
  return (
    <Text c="dimmed" size="sm">
      {children}
    </Text>
  );
}
