using System.ComponentModel;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;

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

    /// <summary>As <see cref="Groups.KeptChanges.OmitsParts"/>.</summary>
    internal bool ChangesOmitParts { get; init; }

    /// <summary>As HandOffManifestMessage of handoff.proto.</summary>
    internal int Size => WireWriter.SizeOfNumber((long)Hash) + WireWriter.SizeOfNumber(Revision.Value)
        + WireWriter.SizeOfNumber(Time.UnixMilliseconds) + (Restored is null ? 0 : WireWriter.SizeOfMessage(Restored.Size))
        + WireWriter.SizeOfNumber(Range.First) + WireWriter.SizeOfNumber(Range.End) + WireWriter.SizeOfNumber(IsShardTime ? 1 : 0)
        + WireWriter.SizeOfNumber(ChangesUntil?.UnixMilliseconds ?? 0)
        + WireWriter.SizeOfNumber(ChangesOmitParts ? 1 : 0);

    internal void Write(ref WireWriter writer)
    {
        writer.Number(1, (long)Hash);
        writer.Number(2, Revision.Value);
        writer.Number(3, Time.UnixMilliseconds);
        if (Restored is not null)
        {
            writer.Message(4, Restored.Size);
            Restored.Write(ref writer);
        }

        writer.Number(5, Range.First);
        writer.Number(6, Range.End);
        writer.Number(7, IsShardTime ? 1 : 0);
        writer.Number(8, ChangesUntil?.UnixMilliseconds ?? 0);
        writer.Number(9, ChangesOmitParts ? 1 : 0);
    }

    /// <exception cref="CoreFormatException">The bytes are no manifest.</exception>
    internal static HandOffManifest Read(ReadOnlyMemory<byte> bytes)
    {
        var numbers = new long[10];
        RestoreMark? restored = null;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 4:
                    restored = RestoreMark.Read(reader.ReadBytes(type));
                    break;
                case >= 1 and < 10:
                    numbers[field] = reader.ReadNumber(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        var range = new RoutingRange(numbers[5], numbers[6]);
        return numbers[2] >= 0 && numbers[3] >= 0 && range.First >= 0 && range.First < range.End && range.End <= RoutingRange.EndMax
            ? new HandOffManifest((ulong)numbers[1], new Revision(numbers[2]), new LogTime(numbers[3]), restored, range)
            {
                IsShardTime = numbers[7] != 0,
                ChangesUntil = numbers[8] > 0 ? new LogTime(numbers[8]) : null,
                ChangesOmitParts = numbers[9] != 0,
            }
            : throw new CoreFormatException("the bytes are not a valid hand-off manifest");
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
