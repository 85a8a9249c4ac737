// Where the HTTP API is. A reverse proxy may serve the agent below a path, such as /conclave/ui/.

/** The paths above the page at `pathname`, nearest first, without the root: "/a/b", "/a". */
function pathsAbove(pathname: string): string[] {
  const folders = pathname.split('/').slice(0, -2);
  return folders
    .map((_, last) => folders.slice(0, last + 1).join('/'))
    .filter(Boolean)
    .reverse();
}

/** The probe has no token, because another application may answer it. An agent that is down for
 * a moment does not count as absent. */
async function hasAgent(path: string): Promise<boolean> {
  try {
    const response = await fetch(`${path}/v1/agent/live`, { signal: AbortSignal.timeout(5000) });
    return response.status >= 500 || response.headers.has('X-Consul-Default-Acl-Policy');
  } catch {
    return true;
  }
}

async function findRoot(): Promise<string> {
  for (const path of pathsAbove(location.pathname)) if (await hasAgent(path)) return path;
  return '';
}

/** What comes before "/v1/" in every request; "" without such a proxy. */
export const apiRoot = await findRoot();
