// What the pages of periodic jobs share.

import type { OnceRun, Status } from '../../api/types';

/** In milliseconds. A period is missed without any write, so no blocking query would tell. */
export const missedLookPeriod = 2000;

export const runStatus: Record<OnceRun['State'], Status> = {
  running: 'passing',
  succeeded: 'passing',
  failed: 'critical',
  lost: 'critical',
};
