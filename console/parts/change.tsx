// Shows a change of configuration as YAML. The console never writes to Kubernetes.
import {
  Button,
  Code,
  CopyButton,
  Modal,
  NativeSelect,
  Stack,
  Tabs,
  TextInput,
} from "@mantine/core";
import { useState, type ReactNode } from "react";

import { kubectlYaml } from "#api/convert/kubectl-yaml.ts";

import type { Setting } from "../model/settings.ts";
import { Note } from "./layout.tsx";

/** A document with a button that copies it. */
export function Yaml({ value }: { readonly value: object }): ReactNode {
  const text = kubectlYaml(value);
  return (
    <Stack gap="xs">
      <Code block mah="50vh" tabIndex={0}>
        {text}
      </Code>
      <CopyButton value={text}>
        {({ copied, copy }) => (
          <Button ml="auto" onClick={copy}>
            {copied ? "Copied" : "Copy YAML"}
          </Button>
        )}
      </CopyButton>
    </Stack>
  );
}

/** The button that opens the dialog; nothing if there are no settings. */
export function Change({ settings }: { readonly settings: readonly Setting[] }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  if (settings[0] === undefined) return null;
  return (
    <>
      <Button variant="default" onClick={() => setOpen(true)}>
        Change…
      </Button>
      <Modal
        opened={isOpen}
        onClose={() => setOpen(false)}
        title="Change as YAML for Git"
        size="lg"
      >
        <Tabs defaultValue="0">
          <Tabs.List mb="sm">
            {settings.map(({ label }, i) => (
              <Tabs.Tab key={label} value={String(i)}>
                {label}
              </Tabs.Tab>
            ))}
          </Tabs.List>
          {settings.map((setting, i) => (
            <Tabs.Panel key={setting.label} value={String(i)}>
              <Editor setting={setting} />
            </Tabs.Panel>
          ))}
        </Tabs>
      </Modal>
    </>
  );
}

function Editor({ setting }: { readonly setting: Setting }): ReactNode {
  const [text, setText] = useState(setting.current);
  const error = setting.errorOf?.(text);
  const input = {
    label: setting.label,
    description: setting.hint,
    value: text,
    error,
    onChange: ({ target }: { target: { value: string } }) => setText(target.value.trim()),
  };
  return (
    <Stack gap="sm">
      {setting.choices ? (
        <NativeSelect {...input} data={setting.choices} />
      ) : (
        <TextInput {...input} />
      )}
      <Note>
        The console applies nothing. Merge these fields into your manifest, or use them as a
        Kustomize patch. They are not a whole manifest, so do not pass them to kubectl apply.
      </Note>
      {error === undefined && <Yaml value={setting.patchOf(text)} />}
    </Stack>
  );
}
