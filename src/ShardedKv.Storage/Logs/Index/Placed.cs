using ShardedKv.Storage.Logs.Format;

namespace ShardedKv.Storage.Logs.Index;

/// <summary>A record that is in the log, or will be once its batch is.</summary>
/// <param name="Highest">Of a <see cref="RecordKind.State"/>.</param>
internal readonly record struct Placed(RecordKind Kind, LogStream Stream, long Sequence, EventPlace Place, long Highest);
