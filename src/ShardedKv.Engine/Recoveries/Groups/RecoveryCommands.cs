using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;

namespace ShardedKv.Engine.Recoveries;

/// <summary>The command that halts a data group, which is the first step of a recovery. See
/// <see cref="RecoveryMark"/>.</summary>
internal sealed record HaltGroup(long Recovery, bool IsRolledBack)
{
    /// <summary>The command's field number in GroupCommandMessage.</summary>
    public const int Field = 11;

    public byte[] Encode() => new GroupCommandMessage
    {
        Format = 1,
        FeatureLevel = Messages.WriteLevel(FeatureLevels.Recoveries),
        Halt = new HaltGroupMessage { Recovery = Recovery, RolledBack = IsRolledBack },
    }.ToByteArray();

    public static HaltGroup Decode(ReadOnlyMemory<byte> bytes)
    {
        var message = Messages.Parse(HaltGroupMessage.Parser, bytes);
        return new HaltGroup(message.Recovery, message.RolledBack);
    }
}

/// <summary>The command that resumes a data group, which is the last step of a recovery. The group switches directly to
/// a configuration, without any hand-offs.</summary>
/// <param name="ShardsAtRisk">The shards that may have lost writes. Their revisions continue from
/// <paramref name="RevisionFloor"/>.</param>
internal sealed record ResumeGroup(
    long Recovery, ApplyConfiguration Next, ImmutableArray<ShardId> ShardsAtRisk, Revision RevisionFloor)
{
    /// <summary>The command's field number in GroupCommandMessage.</summary>
    public const int Field = 12;

    /// <summary>The shards that keep the rows of an unfinished copy, instead of starting empty.</summary>
    public ImmutableArray<ShardId> IncompleteShards { get; init; } = [];

    /// <param name="level">The cluster's, which decides whether the command fences actors.</param>
    public byte[] Encode(int level = FeatureLevels.Recoveries) => new GroupCommandMessage
    {
        Format = 1,
        FeatureLevel = Messages.WriteLevel(level),
        Resume = new ResumeGroupMessage
        {
            Recovery = Recovery,
            Configuration = new ApplyConfigurationMessage
            {
                Configuration = Messages.Write(Next.Configuration),
                Limits = Messages.Write(Next.Limits),
            },
            ShardsAtRisk = { ShardsAtRisk.Select(shard => shard.Value) },
            RevisionFloor = RevisionFloor.Value,
            IncompleteShards = { IncompleteShards.Select(shard => shard.Value) },
        },
    }.ToByteArray();

    public static ResumeGroup Decode(ReadOnlyMemory<byte> bytes)
    {
        var message = Messages.Parse(ResumeGroupMessage.Parser, bytes);
        var next = message.Configuration ?? throw new CoreFormatException("a command to resume has no configuration");
        return new ResumeGroup(
            message.Recovery,
            new ApplyConfiguration(Messages.Read(next.Configuration), Messages.Read(next.Limits)),
            [.. message.ShardsAtRisk.Select(shard => new ShardId(shard))],
            new Revision(message.RevisionFloor))
        {
            IncompleteShards = [.. message.IncompleteShards.Select(shard => new ShardId(shard))],
        };
    }
}

/// <summary>The reply to both commands. Their outcome is visible in the group's <see cref="RecoveryMark"/>.</summary>
internal sealed record RecoveryStepApplied : GroupReply;
