// Needs the types of Node, and is not strict.
export const variable = (name) => process.env[name];
