using Google.Protobuf;
using ShardedKv.Actors.Integrity.Wire;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using SectionHash = ShardedKv.Engine.Integrity.SectionHash;

namespace ShardedKv.Actors.Integrity;

internal static class StateReportCodec
{
    public static byte[] Encode(IEnumerable<CheckpointReport> reports)
    {
        var message = new StateReports();
        message.Reports.AddRange(reports.Select(Encode));
        return message.ToByteArray();
    }

    /// <exception cref="InvalidProtocolBufferException">The bytes are no reports.</exception>
    public static IReadOnlyList<CheckpointReport> Decode(ReadOnlyMemory<byte> bytes) =>
        [.. StateReports.Parser.ParseFrom(bytes.Span).Reports.Select(Decode)];

    private static StateReport Encode(CheckpointReport noted)
    {
        var report = new StateReport { Group = noted.Group.Value, Replica = noted.Replica.Value, Index = noted.Checkpoint.At.Value };
        report.Sections.AddRange(noted.Checkpoint.Sections.Select(s => new Wire.SectionHash
        {
            Keyspace = s.Section.Keyspace.Value,
            Shard = s.Section.Shard?.Value,
            Generation = s.Section.Generation.Value,
            Hash = s.Hash,
        }));
        return report;
    }

    private static CheckpointReport Decode(StateReport report) => new(
        new GroupId(report.Group),
        new ReplicaId(report.Replica),
        new StateCheckpoint(
            new LogIndex(report.Index),
            [
                .. report.Sections.Select(s => new SectionHash(
                    s.Shard is { } shard
                        ? new StateSection(new KeyspaceId(s.Keyspace), new ShardId(shard), new ConfigNumber(s.Generation))
                        : StateSection.Records,
                    s.Hash)),
            ]));
}
