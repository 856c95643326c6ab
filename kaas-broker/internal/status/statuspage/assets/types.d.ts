// The broker's answers, as the Go files of this package encode them. Go encodes an empty list as null.

/** One value for each sample, the newest last. */
export type Series = number[] | null;

/** The figures of tiered storage, left out where they are 0. */
export interface Remote {
  remote_bytes?: number;
  copy_lag_bytes?: number;
}

export interface Overview extends Remote {
  cluster_id: string;
  served_by: number;
  time: string;
  sample_seconds: number;
  topics: number;
  partitions: number;
  leaderless: number;
  groups: number;
  bytes: number;
  mirror_topics: number;
  snapshots?: Snapshot[];
  last_backup?: string;
  records: Series;
  bytes_in: Series;
  bytes_out: Series;
  sync_ms: Series;
  brokers: Broker[];
  volumes: Volume[] | null;
  problems: Problem[] | null;
  gaps: string[] | null;
  /** Which totals are lower bounds. */
  partial: { groups: boolean; bytes: boolean; traffic: boolean };
}

export interface Broker {
  id: number;
  state: string;
  standby: string;
  load: number | null;
  controller: boolean;
  address: string;
  rack: string;
  leads: number;
  reported: boolean;
  version: string;
  uptime_ms: number;
  bytes_in: Series;
  bytes_out: number;
}

export interface Volume {
  name: string;
  path: string;
  file_system: string;
  total_bytes: number;
  free_bytes: number;
  used_percent: number;
  almost_full: boolean;
  full: boolean;
  offline: boolean;
  partitions: number;
  sync_ms: Series;
  calls: number;
}

export interface Problem {
  alert: string;
  text: string;
  severity: "critical" | "error" | "warning";
  runbook: string;
}

export interface Topic extends Remote {
  name: string;
  partitions: number;
  leaderless: number;
  bytes: number;
  partial: boolean;
  records: number;
  bytes_in: Series;
  bytes_out: number;
  retention?: string;
}

export interface Partition extends Remote {
  partition: number;
  leader: number;
  volume: string;
  reported: boolean;
  start: number;
  end: number;
  bytes: number;
  records: number | null;
  records_share: number;
}

export interface Setting {
  name: string;
  value: string | null;
  readable?: string;
  source: string;
  doc: string;
}

export interface Group {
  name: string;
  type: string;
  state: string;
  members: number;
  coordinator: number;
  partitions: number;
  lag: number;
  partial: boolean;
  missed: number;
  dead_letters?: { topic: string; written: number; dropped: number };
  streams?: { tasks: number; processes: number; not_ready?: string };
}

export interface Member {
  id: string;
  instance: string;
  client: string;
  epoch: number;
  reconciling: boolean;
  partitions: number;
  assignment: string;
  tasks?: { process: string; active: string; standby: string };
  lag: number;
  partial: boolean;
}

export interface Offset {
  topic: string;
  partition: number;
  committed: number;
  reported: boolean;
  end: number;
  lag: number;
  missed: number;
  members?: number;
  member?: string;
  client?: string;
}

export interface Snapshot {
  name: string;
  created?: string;
  expires?: string;
  partitions: number;
  bytes: number;
  missing: number;
  unreadable: boolean;
}

export interface MirrorTopic {
  mirror: string;
  name: string;
  state: string;
  lag_records: number;
  lag_seconds: number;
  note?: string;
}

export interface Move {
  time: string;
  from: number;
  to: number[];
  reason: string;
  partitions: number;
  slots: number;
  examples: string[];
}

export interface TablePage<Row> {
  total: number;
  matched: number;
  offset: number;
  rows: Row[] | null;
}

export type Content = Node | string;

export interface Column<Row> {
  title: string;
  cell: (row: Row) => Content | Content[];
  /** Identifies a row, which then keeps its elements when it moves. A column with links needs one. */
  key?: (row: Row) => string;
  /** The broker's name for this order. Without one, the column is not sortable. */
  sort?: string;
  /** Classes of style.css: number, name, chart, text, optional. */
  style?: string;
  /** Explains the column below the table, in a sentence that follows the title. */
  note?: string;
}
