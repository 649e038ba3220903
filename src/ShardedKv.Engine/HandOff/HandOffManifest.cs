using System.ComponentModel;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Backups;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Core.HandOff;

/// <summary>What a shard was when it was frozen. Its copy is whole when it has the same hash.</summary>
/// <remarks>The hash alone decides, and no count of parts: a copy may be made of parts in any order, from replicas that lag, and an altered row on either side
/// stops it, too.</remarks>
/// <param name="Hash">Of the shard's rows (Integrity.StateHashes), which does not depend on the generation.</param>
/// <param name="Time">The shard's own, not before that of the freeze: who takes the shard over judges no session by an earlier time.</param>
/// <param name="Restored">The newest restore into the shard; null when there was none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HandOffManifest(ulong Hash, Revision Revision, LogTime Time, RestoreMark? Restored, RoutingRange Range)
{
    /// <summary>For callers that name the argument <c>LogTime</c>. Only <c>in</c> makes it another overload.</summary>
    [Obsolete("The argument is now named Time."), EditorBrowsable(EditorBrowsableState.Never)]
    public HandOffManifest(ulong Hash, Revision Revision, in LogTime LogTime, RestoreMark? Restored, RoutingRange Range)
        : this(Hash, Revision, Time: LogTime, Restored, Range)
    {
    }

    [Obsolete("Use Time."), EditorBrowsable(EditorBrowsableState.Never)]
    public LogTime LogTime { get => Time; init => Time = value; }

    /// <summary>False in logs of the first release alone: there <see cref="Time"/> is the source's log time, and the target's own log time goes on from it. A group whose log
    /// time was hours ahead took others along by it, and their sessions expired early.</summary>
    public bool IsShardTime { get; init; } = true;

    /// <summary>The shard's changes are among its rows, and its next group goes on keeping them until then, in the shard's time; null: nobody watches.</summary>
    public LogTime? ChangesUntil { get; init; }

    /// <summary>As <see cref="Engine.Watches.KeptChanges.OmitsParts"/>.</summary>
    internal bool ChangesOmitParts { get; init; }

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
        };
    }
}

/// <summary>An overload that differs from a member of <see cref="HandOffManifest"/> only in a parameter's name.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HandOffManifestExtensions
{
    [Obsolete("The argument is now named Time."), EditorBrowsable(EditorBrowsableState.Never)]
    public static void Deconstruct(
        this HandOffManifest manifest,
        out ulong Hash,
        out Revision Revision,
        out LogTime LogTime,
        out RestoreMark? Restored,
        out RoutingRange Range) => (Hash, Revision, LogTime, Restored, Range) = manifest;
}
