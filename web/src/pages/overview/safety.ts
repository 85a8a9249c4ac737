// Judges the reports of backups and of replica verification.

import type { BackupReport, Status, VerificationReport } from '../../api/types';
import { goDuration, relative, t } from '../../texts/text.svelte';
import type { Alarm } from './alarms';

const ago = (seconds: number) => relative(new Date(-seconds * 1000), 0);

const is = <const K, const S extends Status>(kind: K, status: S) => ({ kind, status });

export function backupState(report: BackupReport) {
  if (!report.Enabled) return is('off', 'warning');
  if (report.Overdue) return is('overdue', 'critical');
  if (report.Lagging) return is('lagging', 'critical');
  if (report.Error) return is('failing', 'warning');
  return report.Last ? is('current', 'passing') : is('starting', 'warning');
}

export function* backupAlarms(report: BackupReport): Generator<Alarm> {
  const { kind, status } = backupState(report);
  if (kind !== 'overdue' && kind !== 'lagging' && kind !== 'failing') return;
  const seconds = kind === 'overdue' ? report.AgeSeconds : report.LagSeconds;
  const loss = report.Last
    ? t(kind === 'overdue' ? 'backups.alarm.age' : 'backups.alarm.lag', { ago: ago(seconds) })
    : t('backups.alarm.none');
  const cause = report.Error || t('backups.alarm.hint');
  yield { id: 'backup', title: t(`backups.alarm.${kind}`), hint: `${loss} ${cause}`, status };
}

export const verdictStatus = {
  passed: 'passing',
  incomplete: 'warning',
  differed: 'warning',
  disagreement: 'critical',
} as const;

export function* verificationAlarms(report: VerificationReport): Generator<Alarm> {
  const id = 'verification';
  const result = report.Last?.Result;
  const interval = goDuration(report.Interval) / 1000;
  if (result === 'differed' || result === 'disagreement') {
    const hint = `${report.Summary} ${report.Advice}`.trim();
    yield { id, title: t(`verification.alarm.${result}`), hint, status: verdictStatus[result] };
  } else if (interval > 0 && report.AgeSeconds > 2 * interval + 600) {
    const hint = t('verification.alarm.overdue.hint');
    yield { id, title: t('verification.alarm.overdue'), hint, status: 'warning' };
  }
}
