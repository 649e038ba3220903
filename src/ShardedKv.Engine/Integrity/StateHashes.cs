using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Integrity;

/// <summary>Maintains a hash for each section of a store, and updates it with every applied log entry.</summary>
/// <remarks>
/// <para>A section's hash is the sum of its rows' hashes, modulo 2^64. When a row changes, the hash of the stored row
/// is subtracted and that of the new row is added. A row that was corrupted in the store therefore leaves the sum wrong
/// for good once an entry overwrites it. Before that, a scan finds it (see <see cref="Recount"/> and
/// <see cref="RunningRecount"/>). Only a scan finds the corruption of a row in <see cref="RecentRowHashes"/>.</para>
/// <para>The group's state machine calls <see cref="Load"/> first, and then <see cref="Fold"/> as the last step of
/// applying each entry. The hashes are thus written in the same atomic batch as the rows. Only the thread that applies
/// entries may call the instance members.</para>
/// <para>Each write must read the row that it replaces, unless that row's hash is cached, and applying an entry takes
/// 1.1 to 1.3 times as long as without hashes. A hash chained over the entries' writes was rejected. It would need no
/// reads, but would reveal a corrupted row only if a later entry's outcome depended on it.</para>
/// </remarks>
internal sealed class StateHashes
{
    private readonly Dictionary<StateSection, ulong> hashes;
    private readonly List<byte[]> unread = [];
    private readonly HashSet<StateSection> changed = [];
    private readonly RecentRowHashes recent = new();

    // What the entry that is being folded in adds to each section.
    private readonly Dictionary<StateSection, (ulong Hash, RangeSize Size)> added = [];
    private RunningRecount? recount;

    private StateHashes(SortedDictionary<StateSection, ulong> hashes) => this.hashes = new(hashes);

    /// <summary>Loads the stored hashes. If a version without hashes has written to the store, they are recomputed,
    /// which reads the whole store.</summary>
    public static StateHashes Load(IStoreSnapshot snapshot)
    {
        var stored = new SortedDictionary<StateSection, ulong>(StateSection.Order);
        LogIndex? at = null;
        foreach (var (key, row) in snapshot.Scan(StoreKeys.StateHashesFirst, StoreKeys.StateHashesEnd))
        {
            var section = StoreKeys.SectionOf(key.Span);
            var hash = StateHashRow.Decode(row.Span);
            stored[section] = hash.Hash;
            at = section == StateSection.Records ? hash.At : at;
        }

        // Every entry writes the hash of the group's records. If that is older than the store, some writes did not
        // update the hashes.
        if (at == snapshot.Applied.Index)
        {
            return new StateHashes(stored);
        }

        var counted = new StateHashes(CountAll(snapshot));
        counted.changed.UnionWith(counted.hashes.Keys);
        counted.changed.UnionWith(stored.Keys);
        return counted;
    }

    /// <summary>Updates the hashes for an entry's writes, and adds the hashes' rows and the changes of the shards'
    /// sizes to its batch. Nothing may be added to the batch afterwards.</summary>
    /// <param name="before">The store as it is before the batch is written.</param>
    public void Fold(StoreBatch batch, IStoreSnapshot before)
    {
        changed.Add(StateSection.Records);
        for (var i = 0; i < batch.DeletedRanges.Count; i++)
        {
            if (!StoreKeys.IsChanges(batch.DeletedRanges[i].First))
            {
                RemoveSections(batch.DeletedRanges[i], batch);
                recent.Clear();
            }
        }

        added.Clear();
        unread.Clear();
        foreach (var (key, value) in batch.Writes)
        {
            if (!StateSection.TryFind(key, out var section, out var rest))
            {
                continue;
            }

            var written = value is { } row ? new KnownRow(RowHash.Of(rest, row.Span), row.Length) : default(KnownRow?);
            var replaced = recent.Exchange(key, written);
            if (replaced is null)
            {
                unread.Add(key);
            }

            var hash = (written?.Hash ?? 0) - (replaced?.Hash ?? 0);
            Change(section, key, hash, ShardSize.Change(key, replaced?.Bytes, written?.Bytes));
        }

        foreach (var run in batch.Runs)
        {
            AddRun(run);
        }

        IReadsManyKeys.Read(before, unread, SubtractRow);
        unread.Clear();
        foreach (var (section, (hash, size)) in added)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(hashes, section, out _) += hash;
            changed.Add(section);
            batch.CountSize(section, size);
        }

        foreach (var section in changed)
        {
            var at = section == StateSection.Records ? batch.Applied.Index : default;
            batch.Put(StoreKeys.StateHash(section), new StateHashRow(at, Of(section)).Encode());
        }

        changed.Clear();
    }

    /// <summary>Returns a section's hash after the last call to <see cref="Fold"/>, or 0 if the section has no
    /// rows.</summary>
    public ulong Of(StateSection section) => hashes.GetValueOrDefault(section);

    /// <summary>Returns a section's hash as a snapshot stores it, or 0 if the section has no rows. Any thread may call
    /// this.</summary>
    public static ulong Of(StateSection section, IStoreSnapshot snapshot) =>
        snapshot.TryGet(StoreKeys.StateHash(section), out var row) ? StateHashRow.Decode(row.Span).Hash : 0;

    /// <param name="at">The index of the last entry that was passed to <see cref="Fold"/>.</param>
    public StateCheckpoint Checkpoint(LogIndex at) =>
        new(at, [.. Sections.Select(section => new SectionHash(section, hashes[section]))]);

    /// <summary>Starts recomputing the hashes row by row. For a whole store, the result equals what <see cref="Load"/>
    /// finds unless a row is corrupted.</summary>
    public static Recount BeginRecount() => new();

    /// <summary>Starts a recount that runs while further entries are applied. It replaces any earlier one.</summary>
    public RunningRecount BeginRunningRecount() => recount = new RunningRecount(this);

    /// <summary>Whether a section's rows match its stored hash in a snapshot. This reads the whole section.</summary>
    public static bool AddsUp(IStoreSnapshot snapshot, StateSection section)
    {
        var (first, end) = section.Shard is { } shard
            ? StoreKeys.DataOf(section.Keyspace, shard, section.Generation)
            : (StoreKeys.First, StoreKeys.ShardsDataFirst);
        var rows = BeginRecount();
        foreach (var (key, row) in snapshot.Scan(first, end))
        {
            rows.Add(key.Span, row.Span);
        }

        return rows.Hashes.GetValueOrDefault(section) == Of(section, snapshot);
    }

    internal IEnumerable<StateSection> Sections => hashes.Keys.Order(StateSection.Order);

    /// <summary>Detaches a finished recount, so that later entries no longer spend time on updating it.</summary>
    internal void EndRecount(RunningRecount ended) => recount = recount == ended ? null : recount;

    /// <summary>A run replaces no rows, so nothing has to be read.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void AddRun(SortedRun run)
    {
        StateSection.TryFind(run.Prefix, out var section, out _);
        ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(added, section, out _);
        byte[] keyBuffer = [], rowBuffer = [];
        for (var place = 0; place < run.Count; place++)
        {
            var key = run.StoredKeyAt(place, ref keyBuffer);
            var row = run.RowAt(place, ref rowBuffer);
            var hash = RowHash.Of(key[StoreKeys.ShardPrefixBytes..], row);
            sum = (sum.Hash + hash, sum.Size.Plus(ShardSize.Of(key, row.Length)));
            recount?.Changed(section, key, hash);
        }
    }

    private void SubtractRow(byte[] key, ReadOnlySpan<byte> replaced)
    {
        StateSection.TryFind(key, out var section, out var rest);
        Change(section, key, 0 - RowHash.Of(rest, replaced), ShardSize.Change(key, replaced.Length, null));
    }

    private void Change(StateSection section, byte[] key, ulong hash, RangeSize size)
    {
        ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(added, section, out _);
        sum = (sum.Hash + hash, sum.Size.Plus(size));
        recount?.Changed(section, key, hash);
    }

    // A range is deleted without being read, so it must cover whole sections: the hash of a section's remainder could
    // not be computed. The section's hash is deleted too, or every past generation of a shard would leave one behind.
    private void RemoveSections(StoreRange range, StoreBatch batch)
    {
        foreach (var section in Sections.Where(section => section.Shard is not null).ToList())
        {
            var first = StoreKeys.ShardPrefix(section.Keyspace, section.Shard!.Value, section.Generation);
            var holdsFirst = range.Contains(first);
            Invariant.Holds(
                holdsFirst == range.Contains([.. first, byte.MaxValue])
                    && (holdsFirst || !range.First.AsSpan().StartsWith(first)),
                "a deleted range holds a shard's data whole or not at all");
            if (holdsFirst)
            {
                hashes.Remove(section);
                changed.Remove(section);
                batch.Delete(StoreKeys.StateHash(section));
                recount?.Emptied(section);
            }
        }
    }

    private static SortedDictionary<StateSection, ulong> CountAll(IStoreSnapshot snapshot)
    {
        var recount = BeginRecount();
        foreach (var (key, row) in snapshot.Scan(StoreKeys.First, StoreKeys.End))
        {
            recount.Add(key.Span, row.Span);
        }

        return recount.Hashes;
    }

    /// <summary>Sums the hashes of the rows of a store, or of a range of it, by section.</summary>
    public sealed class Recount
    {
        internal Recount()
        {
        }

        internal SortedDictionary<StateSection, ulong> Hashes { get; } = new(StateSection.Order);

        private SortedDictionary<StateSection, ulong> Stored { get; } = new(StateSection.Order);

        /// <summary>Adds a row of any kind. Each row must be added exactly once.</summary>
        public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row)
        {
            if (StateSection.TryFind(key, out var section, out var rest))
            {
                Hashes[section] = Hashes.GetValueOrDefault(section) + RowHash.Of(rest, row);
            }
            else if (!StoreKeys.IsChanges(key))
            {
                Stored[StoreKeys.SectionOf(key)] = StateHashRow.Decode(row).Hash;
            }
        }

        /// <summary>Compares the sums with the stored hashes. Call it after adding all rows of one snapshot.</summary>
        /// <returns>The sections whose rows do not match their stored hash. Empty for a store without hashes.</returns>
        public ImmutableArray<StateSection> Differing() => Stored.Count == 0
            ? []
            : [.. Hashes.Keys.Union(Stored.Keys).Where(s => Hashes.GetValueOrDefault(s) != Stored.GetValueOrDefault(s))
                .Order(StateSection.Order)];
    }
}
