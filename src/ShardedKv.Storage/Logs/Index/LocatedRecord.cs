using ShardedKv.Storage.Logs.Format;

namespace ShardedKv.Storage.Logs.Index;

/// <summary>
/// Describes a record and its location, so that the index can be updated once the record's batch is on disk.
/// </summary>
/// <param name="Highest">The highest sequence number that a <see cref="RecordKind.State"/> record stores. It is 0 for
/// other kinds.</param>
internal readonly record struct LocatedRecord(
    RecordKind Kind, LogStream Stream, long Sequence, EventLocation Location, long Highest);
