// Finds the metrics that a source file defines, without running it: most metrics are registered
// only by a program that has a cluster, a disk or peers.
//
// A definition is an object literal with `name` and `help` whose type is known. Its texts may come
// from constants of the file, from the rows of a constant table in a for-of loop, and from the
// arguments of a helper function of the file. Any other source is an error that names the line.

import ts from "typescript";

/** One metric. */
export interface MetricDefinition {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  /** Undefined if the definition declares none, and each series brings its own. */
  readonly labels: readonly string[] | undefined;
}

/** What the parameters and loop variables around an expression stand for, by their declaration. */
type Scope = ReadonlyMap<ts.Node, readonly ts.Expression[]>;

const TYPES: Readonly<Record<string, string>> = {
  Counter: "counter",
  Counts: "counter",
  Gauge: "gauge",
  Histogram: "histogram",
  Timings: "histogram",
};

/** The definitions in the order of the file. Throws if one has a text that cannot be followed. */
export function metricsIn(path: string, text: string): readonly MetricDefinition[] {
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  return nodesBelow(file)
    .filter(ts.isObjectLiteralExpression)
    .filter((literal) => memberOf(literal, "name") && memberOf(literal, "help"))
    .flatMap((literal) => scopesAt(literal).flatMap((scope) => definitionOf(literal, scope)))
    .toSorted((a, b) => a.position - b.position)
    .map(({ definition }) => definition);
}

function definitionOf(literal: ts.ObjectLiteralExpression, scope: Scope) {
  const { parent } = literal;
  const texts = (from: ts.Node, name: string): readonly string[] => {
    const value = memberOf(from, name);
    return value === undefined ? [] : textsOf(value, scope);
  };
  let [type] = texts(literal, "type");
  let labels: readonly string[] | undefined;
  if (ts.isNewExpression(parent)) {
    type = TYPES[parent.expression.getText()];
    labels = texts(literal, "labelNames");
  } else if (ts.isPropertyAssignment(parent) && /^(counter|histogram)$/.test(nameOf(parent))) {
    // The two halves of an `Endings`.
    type = nameOf(parent);
    const outcome = type === "counter" ? texts(parent.parent, "how") : [];
    labels = [...texts(parent.parent, "labels"), ...outcome];
  }
  // A literal without a type is a row of a table, which its loop defines.
  if (type === undefined) return [];
  const [name, help] = [texts(literal, "name").join(""), texts(literal, "help").join("")];
  const origins = [...scope.values()].flat();
  const position = Math.max(literal.pos, ...origins.map(({ pos }) => pos));
  return [{ position, definition: { name, type, help, labels } }];
}

/** One scope for each row of the loop, or each call of the helper, that encloses the node. */
function scopesAt(node: ts.Node): readonly Scope[] {
  const around = ts.findAncestor(node.parent, (one) => ts.isForOfStatement(one) || isHelper(one));
  if (around === undefined) return [new Map()];
  if (ts.isForOfStatement(around)) {
    const rows = resolve(around.expression, new Map()).filter(ts.isArrayLiteralExpression);
    const variables = nodesBelow(around.initializer).filter(ts.isBindingElement);
    return rows
      .flatMap(({ elements }) => [...elements])
      .map((row) => new Map(variables.map((variable) => [variable, cellOf(row, variable)])));
  }
  if (!isHelper(around)) return [];
  return callsOf(around).flatMap((call) => {
    const given = around.initializer.parameters.map((parameter, index) => {
      const end = parameter.dotDotDotToken === undefined ? index + 1 : undefined;
      return [parameter, call.arguments.slice(index, end)] as const;
    });
    return scopesAt(call).map((outer) => new Map([...outer, ...given]));
  });
}

type Helper = ts.VariableDeclaration & { readonly initializer: ts.ArrowFunction };

function isHelper(node: ts.Node): node is Helper {
  return (
    ts.isVariableDeclaration(node) &&
    node.initializer !== undefined &&
    ts.isArrowFunction(node.initializer)
  );
}

/** A helper that is passed to another function is found there by its name. */
function callsOf(helper: Helper): readonly ts.CallExpression[] {
  const calls = nodesBelow(helper.getSourceFile())
    .filter(ts.isCallExpression)
    .filter(({ expression }) => {
      if (!ts.isIdentifier(expression) || expression.text !== nameOf(helper)) return false;
      const declared = declarationOf(expression);
      return declared === helper || (declared !== undefined && ts.isParameter(declared));
    });
  if (calls.length === 0) throw unfollowed(helper.name);
  return calls;
}

function cellOf(row: ts.Expression, variable: ts.BindingElement): readonly ts.Expression[] {
  const cell = ts.isArrayLiteralExpression(row)
    ? row.elements[variable.parent.elements.findIndex((one) => one === variable)]
    : memberOf(row, nameOf(variable));
  return cell === undefined ? [] : [cell];
}

/** The strings of a text or of a list. A condition yields those of both branches. */
function textsOf(expression: ts.Expression, scope: Scope): readonly string[] {
  const all = (...parts: readonly ts.Expression[]) => parts.flatMap((one) => textsOf(one, scope));
  return resolve(expression, scope).flatMap((node) => {
    if (ts.isStringLiteralLike(node)) return [node.text];
    if (ts.isArrayLiteralExpression(node)) return all(...node.elements);
    if (ts.isSpreadElement(node)) return all(node.expression);
    if (ts.isConditionalExpression(node)) return all(node.whenTrue, node.whenFalse);
    if (ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.PlusToken) {
      return [all(node.left, node.right).join("")];
    }
    if (!ts.isTemplateExpression(node)) throw unfollowed(node);
    const spans = node.templateSpans.flatMap((one) => [...all(one.expression), one.literal.text]);
    return [node.head.text + spans.join("")];
  });
}

/** Follows names to the expressions that they stand for. */
function resolve(node: ts.Expression, scope: Scope): readonly ts.Expression[] {
  if (ts.isAsExpression(node)) return resolve(node.expression, scope);
  if (!ts.isIdentifier(node)) return [node];
  const declared = declarationOf(node);
  if (declared === undefined) throw unfollowed(node);
  const constant = ts.isVariableDeclaration(declared) ? declared.initializer : undefined;
  const values = scope.get(declared) ?? (constant && [constant]);
  if (values === undefined) throw unfollowed(node);
  return values.flatMap((value) => resolve(value, scope));
}

function declarationOf(name: ts.Identifier): ts.Node | undefined {
  for (let node: ts.Node = name; !ts.isSourceFile(node); node = node.parent) {
    const found = declarationsOf(node.parent).find((one) => nameOf(one) === name.text);
    if (found !== undefined) return found;
  }
  return undefined;
}

function declarationsOf(node: ts.Node): readonly ts.NamedDeclaration[] {
  if (ts.isFunctionLike(node)) return node.parameters;
  if (ts.isForOfStatement(node)) return nodesBelow(node.initializer).filter(ts.isBindingElement);
  if (!ts.isBlock(node) && !ts.isSourceFile(node)) return [];
  return node.statements
    .filter(ts.isVariableStatement)
    .flatMap(({ declarationList }) => [...declarationList.declarations]);
}

function memberOf(literal: ts.Node, name: string): ts.Expression | undefined {
  if (!ts.isObjectLiteralExpression(literal)) return undefined;
  const member = literal.properties.find((one) => nameOf(one) === name);
  if (member === undefined) return undefined;
  if (ts.isShorthandPropertyAssignment(member)) return member.name;
  return ts.isPropertyAssignment(member) ? member.initializer : undefined;
}

function nameOf(node: ts.NamedDeclaration): string {
  return node.name?.getText() ?? "";
}

function nodesBelow(root: ts.Node): readonly ts.Node[] {
  const nodes: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    nodes.push(node);
    node.forEachChild(visit);
  };
  visit(root);
  return nodes;
}

function unfollowed(node: ts.Node): Error {
  const file = node.getSourceFile();
  const { line } = file.getLineAndCharacterOfPosition(node.getStart());
  return new Error(
    `${file.fileName}:${line + 1}: the reference of metrics cannot follow ${node.getText()}; ` +
      "write the text in place, or as a constant of this file",
  );
}
