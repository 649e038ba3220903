using System.Collections.Immutable;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Integrity;

/// <summary>Recomputes a store's hashes from its rows while log entries continue to be applied.</summary>
/// <remarks>
/// <para>The rows are read range by range, in key order. When an entry changes a row in a range that has been begun,
/// the difference is added to the sum. Each range therefore needs a snapshot only while it is read, and the final sum
/// is that of the store as it is at the end. One snapshot for the whole store was rejected, because it would pin the
/// write-ahead log for the whole of a slow pass.</para>
/// <para>Only the thread that applies entries may call this class. For each range, call <see cref="ExtendTo"/>, take a
/// snapshot before the next entry is applied, and add the range's rows from that snapshot. Call <see cref="Differing"/>
/// after the last range.</para>
/// </remarks>
internal sealed class RunningRecount
{
    private readonly Dictionary<StateSection, ulong> counted = [];
    private readonly HashSet<StateSection> emptied = [];
    private readonly StateHashes hashes;
    private byte[] end = [];

    internal RunningRecount(StateHashes hashes) => this.hashes = hashes;

    /// <summary>Begins the next range, which runs from the end of the previous one (or from the first key) to
    /// <paramref name="newEnd"/>. Its rows must be read as the store has them now.</summary>
    public void ExtendTo(byte[] newEnd)
    {
        Invariant.Holds(newEnd.AsSpan().SequenceCompareTo(end) > 0, "a recount proceeds in key order");
        end = newEnd;
    }

    /// <summary>Adds the rows of the range that was begun last.</summary>
    public void Add(StateHashes.Recount range)
    {
        foreach (var (section, sum) in range.Hashes)
        {
            Add(section, sum);
        }
    }

    /// <summary>Ends the recount. Call it after the last range has been added.</summary>
    /// <returns>The sections whose rows do not match their maintained hashes.</returns>
    public ImmutableArray<StateSection> Differing()
    {
        Invariant.Holds(
            end.AsSpan().SequenceEqual(StoreKeys.End), "a recount is evaluated only after it has reached the last key");
        hashes.EndRecount(this);
        return
        [
            .. hashes.Sections.Union(counted.Keys)
                .Where(
                    section => !emptied.Contains(section) && counted.GetValueOrDefault(section) != hashes.Of(section))
                .Order(StateSection.Order),
        ];
    }

    internal void Changed(StateSection section, ReadOnlySpan<byte> key, ulong by)
    {
        if (key.SequenceCompareTo(end) < 0)
        {
            Add(section, by);
        }
    }

    // The reader of a range may still add rows that have since been deleted, so the section is skipped until the next
    // recount.
    internal void Emptied(StateSection section) => emptied.Add(section);

    private void Add(StateSection section, ulong sum) => counted[section] = counted.GetValueOrDefault(section) + sum;
}
