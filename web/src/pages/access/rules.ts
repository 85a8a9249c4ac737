// Permissions as the API returns them, and their policy syntax.

export const resources = [
  'key',
  'service',
  'node',
  'session',
  'query',
  'event',
  'agent',
  'intention',
  'znode',
  'operator',
  'keyring',
  'mesh',
  'etcd',
  'acl',
] as const;

export interface Permission {
  Resource: string;
  Segment: string;
  IsPrefix: boolean;
  Access: string;
  Policy: string;
}

export interface Permissions {
  AccessorID: string;
  DefaultPolicy: 'allow' | 'deny';
  /** Present only if the request named a permission to check. */
  Allow?: boolean;
  /** The first rule takes precedence. */
  Rules: Permission[];
}

/** Resources whose rules take no name. */
const nameless = ['acl', 'etcd', 'keyring', 'mesh', 'operator'];
export const hasNames = (resource: string) => !nameless.includes(resource);

/** Formats a rule in policy syntax. */
export function ruleText({
  Resource,
  Segment,
  IsPrefix,
  Access,
}: Omit<Permission, 'Policy'>): string {
  if (!hasNames(Resource)) return `${Resource} = "${Access}"`;
  const kind = IsPrefix ? `${Resource}_prefix` : Resource;
  return `${kind} ${JSON.stringify(Segment)} { policy = "${Access}" }`;
}
