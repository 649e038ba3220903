using System.Collections.Immutable;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Failover;

/// <summary>What the meta group stores for failover. The leases themselves are only in the keeper's memory.</summary>
/// <param name="Version">The number of changes so far.</param>
/// <param name="Keeper">The one <see cref="LeaseKeeper{TSender}"/> that may grant leases.</param>
/// <param name="Settled">The writes of all members that were declared dead up to this verdict number are revoked in
/// every shard.</param>
/// <param name="Latest">The most recent verdicts, oldest first.</param>
internal sealed record VerdictRecord(long Version, Guid Keeper, long Settled, ImmutableArray<Verdict> Latest)
{
    public const int VerdictsMax = 128;

    public static readonly VerdictRecord None = new(0, Guid.Empty, 0, []);

    /// <summary>The newest verdict's number; 0 if there is none.</summary>
    public long Newest => Latest.IsEmpty ? 0 : Latest[^1].Number;

    /// <summary>The verdicts up to this number are no longer kept.</summary>
    public long Forgotten => Newest - Latest.Length;

    public static VerdictRecord Of(VerdictsMessage? message) => message is null
        ? None
        : new(message.Version, Ids.Read(message.Keeper), message.Settled, [.. message.Latest.Select(Verdict.Of)]);

    public Verdict? VerdictOn(MemberId member) => Latest.FirstOrDefault(verdict => verdict.Member == member);

    /// <returns>Null before the first change, so that the stored state stays as older versions write it.</returns>
    public VerdictsMessage? ToMessage() => Version == 0 ? null : new()
    {
        Version = Version,
        Keeper = Ids.Write(Keeper),
        Settled = Settled,
        Latest = { Latest.Select(verdict => verdict.ToMessage()) },
    };
}

/// <summary>
/// Replaces the <see cref="VerdictRecord"/> with <paramref name="Next"/>, but only if the stored record has the
/// preceding version.
/// </summary>
internal sealed record ReplaceVerdicts(RequestId Request, VerdictRecord Next) : MetaCommand(Request);
