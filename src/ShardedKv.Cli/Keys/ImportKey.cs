using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Cli.Keys;

/// <summary>The idempotency key of a run of <c>skv put-many</c>.</summary>
/// <remarks>With a user's key the run can be repeated from its first row, so every shard keeps the answer to every
/// chunk for an hour, in memory. A generated key instead says how far the run has come, and the shards keep only the
/// answers to the last few chunks.</remarks>
/// <param name="Name">The beginning of each chunk's own key.</param>
/// <param name="Chunks">How many chunks it stands behind.</param>
/// <param name="Checksum">Of their rows.</param>
internal sealed partial record ImportKey(string Name, bool IsGenerated, int Chunks = 0, uint Checksum = 0)
{
    /// <param name="given">The user's own key, one that an earlier run has printed, or null.</param>
    public static ImportKey Of(string? given) => given switch
    {
        null => new(Guid.NewGuid().ToString("n"), IsGenerated: true),
        _ when Generated().Match(given) is { Success: true, Groups: var parts } => new(
            parts[1].Value, IsGenerated: true, int.Parse(parts[2].Value, CultureInfo.InvariantCulture),
            uint.Parse(parts[3].Value, NumberStyles.HexNumber, CultureInfo.InvariantCulture)),
        _ => new(given, IsGenerated: false),
    };

    /// <summary>The same key before its first chunk.</summary>
    public ImportKey AtStart() => new(Name, IsGenerated);

    public ImportKey After(Put[] chunk) =>
        this with { Chunks = Chunks + 1, Checksum = chunk.Aggregate(Checksum, Continue) };

    /// <summary>Adds a put to the checksum of those before it.</summary>
    public static uint Continue(uint checksum, Put put)
    {
        ReadOnlySpan<long> numbers = [put.Key.Span.Length, put.Value.Length, put.ExpiresAfter?.Ticks ?? 0];
        checksum = Crc32C.Continue(checksum, MemoryMarshal.AsBytes(numbers));
        return Crc32C.Continue(Crc32C.Continue(checksum, put.Key.Span), put.Value.Span);
    }

    /// <summary>The idempotency key of the last chunk that it counts. That of a generated key depends on all rows so
    /// far, so that a run can be continued with rows that the user has corrected, and the last row of a key still wins.
    /// </summary>
    public string OfLastChunk() => IsGenerated ? ToString() : string.Create(CultureInfo.InvariantCulture, $"{Name}/{Chunks}");

    public override string ToString() =>
        IsGenerated ? string.Create(CultureInfo.InvariantCulture, $"{Name}+{Chunks}+{Checksum:x8}") : Name;

    [GeneratedRegex(@"^([0-9a-f]{32})\+([0-9]{1,9})\+([0-9a-f]{8})$")]
    private static partial Regex Generated();
}
