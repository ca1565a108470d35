export const variableOf = (name: string): string | undefined => process.env[name];
