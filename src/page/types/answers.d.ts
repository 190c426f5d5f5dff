// The parts of the endpoints' answers that the page reads. An application may leave out null values.

type Maybe<T> = T | null | undefined;

type Content = Node | string | number | false | null | undefined | Content[];

/** A label and its input. */
type Field = [string, HTMLInputElement | HTMLSelectElement];

/** The elements of a view, and what refreshes them. */
interface View { content: Content; update?: () => Promise<void>; focus?: HTMLElement }

interface ContentRights { payloads: boolean; keyLookup: boolean }

/** Also whether the user may control a queue, and act on its dead letters. */
interface Rights extends ContentRights { control: boolean; letters: boolean; isReadOnly: boolean }

/** A search in a queue, by its parameters or the name of a list. */
interface RecordQuery { id: string; list?: string; query?: Record<string, string>; none?: string; isByDueTime?: boolean }

/** An action on the dead letters of a queue, with its filter in words, and what to show below the ended job. */
interface PlanRequest { id: string; request: Record<string, string>; chosen: string; isPicked?: boolean; atEnd?: Content }

/** The fields of a search for dead letters, and the cursors of its pages so far. */
interface ListState { typed: Record<string, string>; cursors: string[] }

interface Problem { type?: string; detail?: string; hint?: Maybe<string>; allowed?: Maybe<string[]> }

interface Verdict { level: 'GOOD' | 'WAITING' | 'UNKNOWN' | 'BAD'; text: string; partition: Maybe<string>; exception: Maybe<string> }

interface BacklogFigures { backlog: number; secondsLeft: Maybe<number>; ageSeconds: number }

interface Load { backlog: number; moved: number; scheduled: number; inFlight: number; limit: number; perSecond: number; freshFirst: BacklogFigures }

interface QueueSummary {
  id: string; group: string; readsLetters: Maybe<boolean>;
  all: { verdict: Verdict; instances: number; complete: boolean; age: string; load: Load; deadLetters: Maybe<number>; problem: Maybe<string> };
}

interface Outbox { due: Maybe<number>; oldestSeconds: Maybe<number>; refused: Maybe<number>; scheduled: Maybe<number>; behind: boolean; text: string }

interface Command { target: string; until: Maybe<string>; by: string; reason: string }

interface Limit { setting: string; lane: string; configured: Maybe<string>; value: Maybe<string>; change: Maybe<Command> }

interface OpenRecord {
  offset: number; age: string; state: string; running: Maybe<string>; attempt: number; error: Maybe<string>; decision: Maybe<string>; nextAttempt: Maybe<string>; stack: string[]; waitsFor: Maybe<string>;
}

interface Progress { name: string; paused: boolean; unfinished: number; outstanding: number; finished: number; stuck: string; delayedUntil: Maybe<string>; head: Maybe<OpenRecord> }

interface SourcePartition { name: string; instance: Maybe<string>; silent: boolean; progress: Maybe<Progress>; side: Progress[] }

interface CommittedPartition { topic: string; partition: number; reader: Maybe<string>; committed: number; end: number; finished: number }

interface Instance { name: string; age: string; silent: boolean; state: string; partitions: number; load: Load; limitReason: string }

interface QueueDetail {
  summary: QueueSummary; pauses: Command[]; limits: Limit[]; settings: Record<string, { value: string; source: string }>;
  all: {
    instances: Instance[]; partitions: SourcePartition[]; waiting: Record<string, number>; toGiveUp: number;
    problems: { text: string; since: Maybe<string>; instances: string[] }[];
    lanes: { name: string; inFlight: number; limit: number; outstanding: number; acked: number }[];
  };
}

interface Tenant { name: Maybe<string>; lane: string; inFlight: number; instances: string[] }

interface Sample { time: string; processed: number; failed: number; deadLettered: number; backlog: number; waitingSeconds: number }

interface QueueHistory { samples: Sample[]; catchUp: Maybe<string> }

interface PartitionRecords {
  committed: number; next: number; end: number; cells: string[]; unfinished: number; instance: string; age: string; silent: boolean;
  records: { detail: OpenRecord; key: Maybe<string>; payload: Maybe<string>; decoded: Maybe<Decoded> }[];
}

/** Both events and outcomes have these kinds. A later version may send others. */
type CommonKind = 'PROCESSED' | 'MERGED' | 'DEAD_LETTERED' | 'PURGED' | 'SKIPPED' | 'RECOVERED' | 'FILTERED' | 'DUPLICATE' | 'OTHER_LANE' | 'UNACKNOWLEDGED' | 'UNKNOWN';

interface RecordEvent { kind: CommonKind | 'LATE' | 'REPLAYED'; at: Maybe<string>; by: Maybe<string>; reason: Maybe<string>; target: Maybe<string> }

interface Outcome { kind: CommonKind | 'UNFINISHED' | 'SENT'; text: string; events: RecordEvent[]; mayHaveRun?: boolean }

interface Decoded { key: Maybe<string>; payload: Maybe<string>; truncated: boolean; problem: Maybe<string> }

interface FoundRecord {
  position: string; place: string; timestamp: string; state: string; waitsFor: Maybe<string>; until: Maybe<string>; instance: Maybe<string>; error: Maybe<string>;
  key: Maybe<string>; payload: Maybe<string>; decoded: Maybe<Decoded>; outcome: Maybe<Outcome>; fromOtherTopic?: boolean;
}

interface SearchStep { records: FoundRecord[]; matched: number; scanned: number; toScan: number; complete: boolean; nextCursor: Maybe<string>; gaps: string[] }

interface LetterOverview {
  id: string; problem: Maybe<string>;
  topics: { scanned: number; toScan: number; others: number; complete: boolean; byException: Record<string, number> }[];
}

interface Thrown { type: string; cause: Maybe<string>; message: Maybe<string> }

interface LetterHeader { name: string; value: Maybe<string>; encoding: Maybe<string>; added?: boolean }

interface Letter {
  dlq: string; timestamp: string; origin: { topic: Maybe<string>; partition: Maybe<number>; offset: Maybe<number> }; reason: Maybe<string>;
  topic: string; resolved: boolean; outcome: Maybe<Outcome>; exception: Maybe<Thrown>; rootCause: Maybe<Thrown>; attempts: number; mergeCount: number; lane: string; traceId: Maybe<string>;
  key: Maybe<string>; keyEncoding: Maybe<string>; headers: LetterHeader[]; headersOmitted: number;
  payload: Maybe<string>; encoding: Maybe<string>; payloadSize: number; truncated: boolean; verbatim?: boolean; decoded: Maybe<Decoded>;
}

interface Planned {
  planId: string; deletes: boolean; rate: number; confirm: Maybe<string>;
  plan: { complete: boolean; scanned: number; toScan: number; matched: number; old: number; unseenByListener: number; toMove: number; notDeleted: number; skipped: Record<string, number>; obstacles: Record<string, string> };
}

interface Job {
  id: string; queue: string; action: string; status: string; instance: string; by: Maybe<string>; reason: Maybe<string>; created: string; ended: Maybe<string>;
  toScan: number; scanned: number; moved: number; failedAgain: number; failed: number; skipped: Record<string, number>; eta: Maybe<string>;
  target: Maybe<string>; waitsFor: Maybe<string>; lastError: Maybe<string>;
}
