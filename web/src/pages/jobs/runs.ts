// Constants shared by the periodic job pages.

import type { OnceRun, Status } from '../../api/types';

/** Poll interval in milliseconds. Missing a period causes no write, so a blocking query would not
 * detect it. */
export const pollMilliseconds = 2000;

export const runStatus: Record<OnceRun['State'], Status> = {
  running: 'passing',
  succeeded: 'passing',
  failed: 'critical',
  lost: 'critical',
};
