using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Meta;

/// <summary>Holds the cluster's users, roles and tokens, as the meta group replicates them.</summary>
/// <remarks>The meta group only compares versions and never reads the content. The node that takes an administrator's
/// request checks it, so those checks can change without a change to what a log entry does.</remarks>
/// <param name="Version">The number of changes so far.</param>
/// <param name="Changes">The request IDs of the latest changes, oldest first.</param>
internal sealed record AccessRecord(long Version, ImmutableArray<RequestId> Changes, ReadOnlyMemory<byte> Content)
{
    public const int ChangesMax = 64;

    public static readonly AccessRecord None = new(0, [], default);

    /// <summary>Applies the change, or returns this same instance if the change was based on another version.</summary>
    public AccessRecord After(ReplaceAccess change) => change.Expected == Version
        ? new(Version + 1, [.. Changes.TakeLast(ChangesMax - 1), change.Request], change.Content)
        : this;

    /// <summary>Works out whether a change was applied. The node that proposes a change gets no reply, so it learns the
    /// outcome from the record.</summary>
    public AccessOutcome OutcomeOf(ReplaceAccess change) => (Version - change.Expected) switch
    {
        <= 0 => AccessOutcome.Unknown,
        var since when since > Changes.Length => AccessOutcome.Unknown,
        var since => Changes[^(int)since] == change.Request ? AccessOutcome.Applied : AccessOutcome.Conflict,
    };

    public static AccessRecord Of(AccessMessage? message) => message is null
        ? None
        : new(message.Version, [.. message.Changes.Select(id => new RequestId(Ids.Read(id)))], message.Content.Memory);

    /// <summary>Converts the record for storage.</summary>
    /// <returns>Null before the first change, so that the stored state stays as older versions write it.</returns>
    public AccessMessage? ToMessage() => Version == 0 ? null : new()
    {
        Version = Version,
        Changes = { Changes.Select(id => Ids.Write(id.Value)) },
        Content = UnsafeByteOperations.UnsafeWrap(Content),
    };
}

/// <summary>Replaces the content of the <see cref="AccessRecord"/> if it still has the expected version.</summary>
internal sealed record ReplaceAccess(RequestId Request, long Expected, ReadOnlyMemory<byte> Content)
    : MetaCommand(Request);

/// <summary>Says what became of a proposed <see cref="ReplaceAccess"/>.</summary>
internal enum AccessOutcome
{
    /// <summary>The change is not decided yet, or too many others have followed it.</summary>
    Unknown,

    Applied,

    /// <summary>Another change came first, so this one can never be applied.</summary>
    Conflict,
}
