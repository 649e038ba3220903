using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Backups;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.HandOff;

/// <summary>Describes a shard as it was when its source froze it. The copy is complete when it has the same
/// hash.</summary>
/// <remarks>Only the hash decides, and no pieces are counted. A copy can therefore be assembled in any order and from
/// lagging replicas, and a corrupted row on either side prevents the installation.</remarks>
/// <param name="Hash">The hash of the shard's rows (see <c>StateHashes</c>). It does not depend on the
/// generation.</param>
/// <param name="Time">The shard's own time, no earlier than its freeze. The target never judges a session's expiry by
/// an earlier time.</param>
/// <param name="Restored">The latest restore into the shard, or null if there was none.</param>
internal sealed record HandOffManifest(
    ulong Hash, Revision Revision, LogTime Time, RestoreMark? Restored, RoutingRange Range)
{
    /// <summary>False only in logs that the first release wrote. In those, <see cref="Time"/> is the source's log time,
    /// and the target advances its own log time to it. That lets a group whose log time is hours ahead pull other
    /// groups forward and expire their sessions early.</summary>
    public bool IsShardTime { get; init; } = true;

    /// <summary>The shard time until which the target must keep recording the change history for watchers, which is
    /// among the shard's rows. Null if the shard has no watchers.</summary>
    public LogTime? ChangesUntil { get; init; }

    /// <summary>See <see cref="Engine.Watches.KeptChanges.OmitsParts"/>.</summary>
    internal bool ChangesOmitParts { get; init; }

    /// <summary>See <c>ShardRecord.RewoundAt</c>.</summary>
    public Revision RewoundAt { get; init; }

    internal HandOffManifestMessage ToMessage() => new()
    {
        Hash = Hash,
        Revision = Revision.Value,
        LogTimeMs = Time.UnixMilliseconds,
        Restored = RestoreMarkCodec.Write(Restored),
        First = Range.First,
        End = Range.End,
        IsShardTime = IsShardTime,
        ChangesUntilMs = ChangesUntil?.UnixMilliseconds ?? 0,
        ChangesOmitParts = ChangesOmitParts,
        RewoundAt = RewoundAt.Value,
    };

    /// <returns>Null if the message is absent.</returns>
    /// <exception cref="CoreFormatException">The message is not a valid manifest.</exception>
    internal static HandOffManifest? From(HandOffManifestMessage? message)
    {
        if (message is null)
        {
            return null;
        }

        var range = new RoutingRange(message.First, message.End);
        if (message.Revision < 0 || message.LogTimeMs < 0
            || range.First < 0 || range.First >= range.End || range.End > RoutingRange.EndMax)
        {
            throw new CoreFormatException("the bytes are not a valid hand-off manifest");
        }

        var (revision, time) = (new Revision(message.Revision), new LogTime(message.LogTimeMs));
        return new HandOffManifest(message.Hash, revision, time, RestoreMarkCodec.Read(message.Restored), range)
        {
            IsShardTime = message.IsShardTime,
            ChangesUntil = message.ChangesUntilMs > 0 ? new LogTime(message.ChangesUntilMs) : null,
            ChangesOmitParts = message.ChangesOmitParts,
            RewoundAt = new Revision(message.RewoundAt),
        };
    }
}
