// Short names for the answers of the endpoints. `npm run check` derives openapi.d.ts from openapi.yaml.

type Schemas = import('./openapi').components['schemas'];

type BacklogFigures = Schemas['BacklogFigures'];
type Command = Schemas['Command'];
type CommandResult = Schemas['CommandResult'];
type CommittedPartition = Schemas['CommittedPartition'];
type ContentRights = Schemas['ContentRights'];
type FoundRecord = Schemas['FoundRecord'];
type Instance = Schemas['Instance'];
type Job = Schemas['Job'];
type Key = Schemas['Key'];
type KeyList = Schemas['KeyList'];
type KeyPlan = Schemas['KeyPlan'];
type Letter = Schemas['Letter'];
type LetterHeader = Schemas['LetterHeader'];
type LetterOverview = Schemas['LetterOverview'];
type Limit = Schemas['Limit'];
type OpenRecord = Schemas['OpenRecord'];
type Outbox = Schemas['Outbox'];
type Outcome = Schemas['Outcome'];
type PartitionRecords = Schemas['PartitionRecords'];
type Planned = Schemas['Planned'];
type Problem = Schemas['Problem'];
type QueueDetail = Schemas['QueueDetail'];
type QueueHistory = Schemas['QueueHistory'];
type QueueList = Schemas['QueueList'];
type QueueSummary = Schemas['QueueSummary'];
type RecordEvent = Schemas['RecordEvent'];
type Sample = Schemas['Sample'];
type SearchStep = Schemas['SearchStep'];
type SourcePartition = Schemas['SourcePartition'];
type StuckCall = Schemas['StuckCall'];
type Tenant = Schemas['Tenant'];
type TenantList = Schemas['TenantList'];
type Thrown = Schemas['Thrown'];
type Verdict = Schemas['Verdict'];
