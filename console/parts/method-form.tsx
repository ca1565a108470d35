// Calls a method, with an argument from a form or from raw JSON.
import {
  Alert,
  Button,
  Group,
  NativeSelect,
  Stack,
  Switch,
  Textarea,
  TextInput,
} from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useEffect, useRef, useState, type ReactNode, type SyntheticEvent } from "react";

import { gatewayUrl, request } from "../client/gateway.ts";
import { useDocument } from "../client/use-document.ts";
import type { ClassRef } from "../model/classes.ts";
import {
  encodeArgument,
  fieldErrorOf,
  jsonErrorOf,
  methodsOf,
  type Field,
} from "../model/methods.ts";
import { Note, Section } from "./layout.tsx";
import { Failure, useLastError } from "./status.tsx";
import { Value } from "./values.tsx";

/** The methods of an object or, without one, the stateless methods of its class. */
export function MethodForm({
  cls,
  object,
}: {
  readonly cls: ClassRef;
  readonly object?: string;
}): ReactNode {
  const query = useDocument(cls);
  const error = useLastError(query);
  const [name, setName] = useState("");
  const methods = methodsOf(query.data ?? {}, cls.id).filter(
    ({ needsObject }) => needsObject === (object !== undefined),
  );
  // The first choice is stored, so that a new document cannot switch the form to another method.
  if (name === "" && methods[0] !== undefined) setName(methods[0].name);
  const method = methods.find((one) => one.name === name);
  if (object === undefined && methods.length === 0) return null;
  if (query.isPending && error === null) return <Note>Loading…</Note>;
  return (
    <Section title={object === undefined ? "Call a stateless method" : "Call a method"}>
      {error && <Failure>The methods could not be listed. {error.message}</Failure>}
      {methods.length === 0 ? (
        <TextInput label="Method" value={name} onChange={({ target }) => setName(target.value)} />
      ) : (
        <NativeSelect
          label="Method"
          description={method?.hint ?? "The class does not list this method."}
          inputWrapperOrder={["label", "input", "description"]}
          data={[...new Set([...methods.map((one) => one.name), name])]}
          value={name}
          onChange={({ target }) => setName(target.value)}
        />
      )}
      {name !== "" && (
        <Invocation
          key={methods.length === 0 ? undefined : name}
          url={gatewayUrl(cls, object, ["invokes", name])}
          fields={method?.fields ?? []}
        />
      )}
    </Section>
  );
}

interface InvocationProps {
  readonly url: string;
  readonly fields: readonly Field[];
}

function Invocation({ url, fields }: InvocationProps): ReactNode {
  const [texts, setTexts] = useState<ReadonlyMap<string, string>>(new Map());
  const [typed, setTyped] = useState<string>();
  // The fields as last edited. They become the raw argument if the schema is lost.
  const [encoded, setEncoded] = useState("");
  const [showsErrors, setShowsErrors] = useState(false);
  const call = useCall(url);
  const raw = fields.length === 0 ? (typed ?? encoded) : typed;
  const errors =
    raw === undefined
      ? fields.map((field) => fieldErrorOf(field, texts.get(field.name) ?? ""))
      : [jsonErrorOf(raw)];
  const edit = (next: ReadonlyMap<string, string>): void => {
    setTexts(next);
    setEncoded(encodeArgument(fields, next));
  };
  const submit = (event: SyntheticEvent): void => {
    event.preventDefault();
    setShowsErrors(true);
    if (!call.isPending && !errors.some(Boolean)) call.mutate(raw ?? encodeArgument(fields, texts));
  };
  return (
    <Stack component="form" gap="xs" onSubmit={submit}>
      {raw === undefined ? (
        fields.map((field, i) => (
          <FieldInput
            key={field.name}
            field={field}
            value={texts.get(field.name) ?? ""}
            error={showsErrors && errors[i]}
            setValue={(text) => edit(new Map(texts).set(field.name, text))}
          />
        ))
      ) : (
        <Textarea
          label="Argument"
          description="JSON; leave it empty for no argument"
          rows={3}
          resize="vertical"
          value={raw}
          error={showsErrors && errors[0]}
          onChange={({ target }) => setTyped(target.value)}
        />
      )}
      <Group justify="space-between">
        <Button type="submit" aria-disabled={call.isPending}>
          {call.isPending ? "Calling…" : "Call"}
        </Button>
        {fields.length > 0 && (
          <Switch
            label="Raw JSON"
            checked={raw !== undefined}
            onChange={() => setTyped(raw === undefined ? encodeArgument(fields, texts) : undefined)}
          />
        )}
      </Group>
      {call.error && <Failure>{call.error.message}</Failure>}
      {call.data && <Result {...call.data} />}
    </Stack>
  );
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

/** Leaving the form stops the wait for the answer, which would hold one of the six connections. */
function useCall(url: string): ReturnType<typeof useMutation<Answer, Error, string>> {
  const queries = useQueryClient();
  const waiting = useRef<AbortController>(undefined);
  useEffect(() => () => waiting.current?.abort(), []);
  return useMutation({
    mutationFn: async (body: string) => {
      waiting.current = new AbortController();
      const response = await request(url, {
        method: "POST",
        body: body || null,
        signal: waiting.current.signal,
      });
      return { status: response.status, text: await response.text() };
    },
    onSettled: () => void queries.invalidateQueries(),
  });
}

function Result({ status, text }: Answer): ReactNode {
  if (status === 202)
    return (
      <Alert role="status">The call is stored and has not ended. Follow it under Calls.</Alert>
    );
  return (
    <Alert role="status" color="teal" title="Result">
      {text === "" ? "No value." : <Value text={text} />}
    </Alert>
  );
}

interface FieldProps {
  readonly field: Field;
  readonly value: string;
  readonly error: ReactNode;
  readonly setValue: (text: string) => void;
}

function FieldInput({ field, value, error, setValue }: FieldProps): ReactNode {
  const input = {
    label: field.name,
    description: field.hint,
    withAsterisk: field.isRequired,
    value,
    error,
    onChange: ({ target }: { target: { value: string } }) => setValue(target.value),
  };
  if (field.control === "json") return <Textarea {...input} resize="vertical" />;
  if (field.control !== "choice") return <TextInput {...input} />;
  const choices = field.choices.map((choice) => {
    const json = JSON.stringify(choice);
    return { value: json, label: typeof choice === "string" ? choice : json };
  });
  return <NativeSelect {...input} data={[{ value: "", label: "" }, ...choices]} />;
}
