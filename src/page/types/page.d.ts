// The types of the page itself.

type Maybe<T> = T | null | undefined;

type Content = Node | string | number | false | null | undefined | Content[];

/** A label and its input. */
type Field = [string, HTMLInputElement | HTMLSelectElement];

/** The elements of a view, and what refreshes them. */
interface View { content: Content; update?: () => Promise<void>; focus?: HTMLElement }

/** Also whether the user may control a queue, and act on its dead letters, and which views the queue has. */
interface Rights extends Omit<ContentRights, 'anonymous'> { control: boolean; letters: boolean; isReadOnly: boolean; hasLetters: boolean; hasKeys: boolean; hasTenants: boolean }

/** A search in a queue, by its parameters or the name of a list. */
interface RecordQuery { id: string; list?: string; query?: Record<string, string>; none?: string; isByDueTime?: boolean }

/** An action on the dead letters of a queue, with its filter in words. */
interface PlanRequest { id: string; request: Record<string, string>; chosen: string; isPicked?: boolean }

/** The payload and the headers of an unsent edit. */
type Draft = [string, string];

/** The fields of a search for dead letters, and the cursors of its pages so far. */
interface ListState { typed: Record<string, string>; cursors: string[] }
