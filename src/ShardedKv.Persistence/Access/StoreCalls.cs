using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Entities;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Sends requests until they are answered or their time is up, and throws if they fail.</summary>
/// <remarks>It also repeats a write whose outcome is unknown, so every write must be safe to repeat.</remarks>
/// <param name="Timeout">For each request, or <see cref="TimeSpan.MaxValue"/> for no limit.</param>
internal sealed record StoreCalls(IKvStore Store, TimeSpan Timeout, CancellationToken Cancellation)
{
    public static readonly RetryPolicy Policy = new()
    {
        PauseMax = TimeSpan.FromMilliseconds(500),
        AttemptMax = TimeSpan.FromSeconds(10),
        WaitsForSpace = true,
        IsIdempotent = true,
    };

    private static readonly RetryPolicy Impatient = Policy with { WaitsForSpace = false };

    /// <summary>If false, a write fails at once while the disks are full.</summary>
    public bool WaitsForSpace { get; init; } = true;

    /// <summary>It is false for operators, who want an answer.</summary>
    public bool WaitsForRestore { get; init; }

    /// <summary>The copies that <c>with</c> makes share it.</summary>
    public EntityLevel Level { get; } = new();

    public StoreCalls WithoutTimeout => this with { Timeout = TimeSpan.MaxValue };

    /// <summary>A write whose time has run out in a queue still gets one attempt of a millisecond.</summary>
    /// <returns>The store's decision, or its last reply when no time is left for another attempt. The time begins anew
    /// while a backup is restored.</returns>
    public async Task<KvReply> AskAsync(KvRequest request)
    {
        var policy = WaitsForSpace ? Policy : Impatient;
        var time = TimeSpan.FromTicks(Math.Max(Timeout.Ticks, TimeSpan.TicksPerMillisecond));
        while (true)
        {
            var reply = await new RetryLoop(policy, time).AskAsync(Store, request, Cancellation).ConfigureAwait(false);
            if (!WaitsForRestore || !policy.IsTemporary(reply) || !KvReadiness.IsRestoring(Store))
            {
                return reply;
            }

            await Task.Delay(policy.PauseMax, Cancellation).ConfigureAwait(false);
        }
    }

    public async Task<TReply> ExpectAsync<TReply>(KvRequest request)
        where TReply : KvReply => Expected<TReply>(request, await AskAsync(request).ConfigureAwait(false));

    /// <inheritdoc cref="EntityLevel.AskAsync"/>
    public Task<KvReply> AskForEntitiesAsync(KvRequest request) => Level.AskAsync(this, request);

    /// <returns>The state, whose snapshot is within the query's bounds, and the size of the reply.</returns>
    public async Task<(EntityState State, int Bytes)> RecoverAsync(EntityKeys entity, EntityQuery query)
    {
        while (true)
        {
            var request = new RecoverEntity(entity.Partition.Tip, query.Encode());
            var reply = Expected<EntityRecovered>(request, await AskForEntitiesAsync(request).ConfigureAwait(false));
            var state = EntityState.Decode(reply.Encoded);
            if (state.Snapshot is not { } newest || query.Snapshots is not { } bounds
                || StoredRows.TimeOf(newest.Value) is not { } time || bounds.HasTime(time))
            {
                return (state, reply.Encoded.Length);
            }

            query = query with { Snapshots = bounds with { LastNumber = newest.Number - 1 } };
        }
    }

    /// <returns>Null if the key is absent.</returns>
    public async Task<Found?> GetAsync(Key key)
    {
        var get = new Get(key);
        return FoundIn(get, await AskAsync(get).ConfigureAwait(false));
    }

    /// <summary>The revision that a key's shard has now.</summary>
    public async Task<long> ShardRevisionAsync(Key key)
    {
        var get = new Get(key);
        var reply = await AskAsync(get).ConfigureAwait(false);
        _ = FoundIn(get, reply);
        return reply.Mark?.Revision.Value ?? 0;
    }

    /// <returns>The number that the key holds, or null if it is absent.</returns>
    public async Task<long?> GetNumberAsync(Key key) =>
        await GetAsync(key).ConfigureAwait(false) is { } found ? JournalKeys.NumberOf(found.Value.Span) : null;

    /// <returns>Null for each key that is absent.</returns>
    public async Task<Found?[]> GetManyAsync(ImmutableArray<Key> keys, bool needsSnapshot = true)
    {
        if (keys.Length <= 1)
        {
            return keys.IsEmpty ? [] : [await GetAsync(keys[0]).ConfigureAwait(false)];
        }

        var get = new GetMany(keys) { NeedsNoSnapshot = !needsSnapshot };
        var answer = await ExpectAsync<ManyAnswered>(get).ConfigureAwait(false);
        return [.. answer.Replies.Select(reply => FoundIn(get, reply))];
    }

    /// <returns>False if a comparison did not hold.</returns>
    public async Task<bool> CommitAsync(IEnumerable<Compare> comparisons, IEnumerable<KvRequest> operations)
    {
        var transaction = new Transaction([.. comparisons], [.. operations], []);
        return await ExpectAsync<TransactionDone>(transaction).ConfigureAwait(false) is { Conflict: null };
    }

    /// <summary>Writes a number, or the key's own again if that is higher. Either way the key gets a new revision.
    /// </summary>
    public async Task RaiseAsync(Key key, long number)
    {
        for (var isDone = false; !isDone;)
        {
            var found = await GetAsync(key).ConfigureAwait(false);
            var highest = Math.Max(number, found is null ? 0 : JournalKeys.NumberOf(found.Value.Span));
            isDone = await CommitAsync([Unchanged(key, found?.Revision)], [new Put(key, JournalKeys.BytesOf(highest))])
                .ConfigureAwait(false);
        }
    }

    /// <summary>Yields the pages of a listing. It asks for each only when the one before has been handled.</summary>
    public async IAsyncEnumerable<ImmutableArray<ScannedRow>> PagesAsync(
        Scan scan, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        do
        {
            cancellation.ThrowIfCancellationRequested();
            var page = await ExpectAsync<Scanned>(scan).ConfigureAwait(false);
            yield return page.Rows;
            scan = scan with { After = page.Next };
        }
        while (scan.After is not null);
    }

    /// <returns>Null if the listing is empty.</returns>
    public async Task<ScannedRow?> FirstAsync(Scan scan) => await PagesAsync(scan with { Limit = 1 })
        .SelectMany(rows => rows.Cast<ScannedRow?>()).FirstOrDefaultAsync().ConfigureAwait(false);

    /// <summary>The comparison that holds while a key stays as it was read.</summary>
    public static Compare Unchanged(Key key, Revision? read) =>
        new(key, read is { } revision ? new IfRevision(revision) : new IfAbsent());

    public static TReply Expected<TReply>(KvRequest request, KvReply reply)
        where TReply : KvReply => reply as TReply ?? throw FailureOf(request, reply);

    public static Found? FoundIn(KvRequest request, KvReply reply) =>
        reply is NotFound ? null : reply as Found ?? throw FailureOf(request, reply);

    private static KvPersistenceException FailureOf(KvRequest request, KvReply reply) =>
        KvPersistenceException.Of(request.IsWrite ? "Cannot write to the store" : "Cannot read from the store", reply);
}
