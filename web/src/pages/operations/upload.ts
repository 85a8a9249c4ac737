// Uploads a file with progress callbacks, which fetch() does not support.

import { Problem } from '../../api/client';
import { token } from '../../api/token.svelte';
import { inDatacenter } from '../../api/datacenter';
import { apiRoot } from '../../api/root';

export function upload(
  path: string,
  file: File,
  onProgress: (share: number) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open('PUT', apiRoot + inDatacenter(path));
    if (token.secret) request.setRequestHeader('X-Consul-Token', token.secret);
    request.upload.onprogress = (event) => onProgress(event.loaded / event.total);
    request.onerror = () => reject(new Problem(0, ''));
    request.onload = () => {
      const isDone = request.status >= 200 && request.status < 300;
      if (isDone) resolve();
      else reject(new Problem(request.status, request.responseText.trim()));
    };
    request.send(file);
  });
}
