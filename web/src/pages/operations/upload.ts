// Uploads a file with progress callbacks, which fetch() does not support.

import { Problem } from '../../api/client';
import { token } from '../../api/token.svelte';
import { inDatacenter } from '../../api/datacenter';
import { apiRoot } from '../../api/root';

/** Resolves to the response's body. */
export function upload(
  method: 'PUT' | 'POST',
  path: string,
  file: File,
  onProgress: (share: number) => void,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open(method, apiRoot + inDatacenter(path));
    if (token.secret) request.setRequestHeader('X-Consul-Token', token.secret);
    request.upload.onprogress = (event) => onProgress(event.loaded / event.total);
    request.onerror = () => reject(new Problem(0, ''));
    request.onload = () => {
      const isDone = request.status >= 200 && request.status < 300;
      if (isDone) resolve(request.responseText);
      else reject(new Problem(request.status, request.responseText.trim()));
    };
    request.send(file);
  });
}
