// The lint rules that oxlint does not have.
export default {
  meta: { name: "oaas" },
  rules: {
    "no-spread-literal": {
      create: (context) => ({
        "ObjectExpression > SpreadElement > ObjectExpression"(node) {
          context.report({ node, message: "Write these properties in the outer literal." });
        },
      }),
    },
  },
};
