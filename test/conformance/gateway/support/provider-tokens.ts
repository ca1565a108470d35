// The shapes of the tokens of common identity providers, after their documentation. Ids and host
// names are the examples of docs/guides/identity.md.

type Claims = Readonly<Record<string, unknown>>;

/** Describes the tokens that an identity provider issues and the metadata that it publishes. */
export interface ProviderShape {
  /** Fields of the token's header besides `alg` and `kid`. */
  readonly header: Claims;
  /** The claims of a user whom the guide's rule admits, without the times. */
  readonly claims: Claims & { readonly iss: string; readonly sub: string };
  /** The changes of the claims that make it a user whom the rule refuses. */
  readonly unprivileged: Claims;
  /** The changes of the claims that make it a token for another application. */
  readonly foreign: Claims;
  readonly discoveryUrl: string;
  readonly keysUrl: string;
}

const WELL_KNOWN = ".well-known/openid-configuration";
const COGNITO = "https://cognito-idp.eu-west-1.amazonaws.com/eu-west-1_Example01";
const TENANT = "11111111-2222-3333-4444-555555555555";
const ENTRA = `https://login.microsoftonline.com/${TENANT}`;
const AUTH0 = "https://example.eu.auth0.com/";
const KEYCLOAK_INSIDE = "https://keycloak.keycloak.svc:8443/realms/staff";

const guid = (at: number): string => `${String(at).padStart(8, "0")}-0000-4000-8000-000000000000`;
const guids = (count: number): string[] => Array.from({ length: count }, (_, at) => guid(at));

/** The providers, keyed by the name of their Issuer in the guide. */
export const PROVIDER_SHAPES: Readonly<Record<string, ProviderShape>> = {
  cognito: {
    header: {},
    claims: {
      iss: COGNITO,
      sub: guid(1),
      "cognito:groups": ["staff", "admins"],
      version: 2,
      client_id: "1example23456789abcdefghij",
      origin_jti: guid(2),
      event_id: guid(3),
      token_use: "access",
      scope: "openid profile email",
      jti: guid(4),
      username: "alice",
    },
    unprivileged: { "cognito:groups": undefined },
    foreign: { client_id: "2other" },
    discoveryUrl: `${COGNITO}/${WELL_KNOWN}`,
    keysUrl: `${COGNITO}/.well-known/jwks.json`,
  },
  clerk: {
    header: { typ: "JWT", cat: "cl_example" },
    claims: {
      iss: "https://clerk.example.com",
      sub: "user_2example",
      azp: "https://app.example.com",
      fva: [7, -1],
      o: { id: "org_2example", rol: "admin", slg: "bank" },
      sid: "sess_2example",
      sts: "active",
      v: 2,
    },
    unprivileged: { o: { id: "org_2other", rol: "admin", slg: "other" } },
    foreign: { azp: "https://other.example.com" },
    discoveryUrl: `https://clerk.example.com/${WELL_KNOWN}`,
    keysUrl: "https://clerk.example.com/.well-known/jwks.json",
  },
  entra: {
    header: { typ: "JWT" },
    claims: {
      iss: `${ENTRA}/v2.0`,
      sub: "s".repeat(43),
      aud: "aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee",
      aio: "a".repeat(240),
      azp: guid(1),
      azpacr: "0",
      groups: [...guids(199), "99999999-8888-7777-6666-555555555555"],
      name: "Zoë Example",
      oid: guid(2),
      preferred_username: "zoe@example.com",
      rh: "r".repeat(60),
      scp: "access_as_user",
      sid: guid(3),
      tid: TENANT,
      uti: "u".repeat(22),
      ver: "2.0",
      wids: guids(4),
    },
    // A user with more than 200 groups.
    unprivileged: { groups: undefined, _claim_names: { groups: "src1" } },
    foreign: { aud: guid(4) },
    discoveryUrl: `${ENTRA}/v2.0/${WELL_KNOWN}`,
    keysUrl: `${ENTRA}/discovery/v2.0/keys`,
  },
  auth0: {
    header: { typ: "JWT" },
    claims: {
      iss: AUTH0,
      sub: "auth0|0123456789abcdef01234567",
      aud: ["https://api.example.com", `${AUTH0}userinfo`],
      azp: "c".repeat(32),
      scope: "openid profile",
      permissions: ["read:wallets", "write:wallets"],
      "https://example.com/plan": "gold",
    },
    unprivileged: { permissions: ["read:wallets"] },
    foreign: { aud: [`${AUTH0}userinfo`] },
    discoveryUrl: `${AUTH0}${WELL_KNOWN}`,
    keysUrl: `${AUTH0}.well-known/jwks.json`,
  },
  keycloak: {
    header: { typ: "JWT" },
    claims: {
      iss: "https://login.example.com/realms/staff",
      sub: guid(1),
      aud: "account",
      typ: "Bearer",
      azp: "bank",
      acr: "1",
      sid: guid(2),
      realm_access: { roles: ["default-roles-staff", "offline_access", "teller"] },
      resource_access: { account: { roles: ["manage-account", "view-profile"] } },
      scope: "profile email",
      email_verified: true,
      preferred_username: "alice",
    },
    unprivileged: { realm_access: { roles: ["default-roles-staff"] } },
    foreign: { azp: "admin-cli" },
    discoveryUrl: `${KEYCLOAK_INSIDE}/${WELL_KNOWN}`,
    keysUrl: `${KEYCLOAK_INSIDE}/protocol/openid-connect/certs`,
  },
};
