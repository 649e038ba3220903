using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Sends requests until they are answered or their time is up, and throws if they fail.</summary>
/// <remarks>It also repeats a write whose outcome is unknown, so every write must be safe to repeat.</remarks>
/// <param name="Timeout">For each request, or <see cref="TimeSpan.MaxValue"/> for no limit.</param>
internal sealed record StoreCalls(IKvStore Store, TimeSpan Timeout, CancellationToken Cancellation)
{
    private static readonly TimeSpan AttemptMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AttemptMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(500);

    public StoreCalls WithoutTimeout => this with { Timeout = TimeSpan.MaxValue };

    public static bool IsTemporary(KvReply reply) => reply.MaySendAgain || reply is OutcomeUnknown;

    /// <returns>The store's decision, or its last reply when the time is up.</returns>
    public async Task<KvReply> AskAsync(KvRequest request)
    {
        var began = Stopwatch.GetTimestamp();
        OutcomeUnknown? unknown = null;
        for (var pause = FirstPause; ; pause = pause * 2 < PauseMax ? pause * 2 : PauseMax)
        {
            var left = Timeout - Stopwatch.GetElapsedTime(began);
            var deadline = TimeSpan.FromTicks(Math.Clamp(left.Ticks, AttemptMin.Ticks, AttemptMax.Ticks));
            var reply = await Store.AskAsync(request, deadline, Cancellation).ConfigureAwait(false);
            var failure = reply is ManyAnswered many ? many.Replies.FirstOrDefault(IsTemporary) : reply;
            if (failure is null || !IsTemporary(failure))
            {
                return reply;
            }

            unknown = failure as OutcomeUnknown ?? unknown;
            if (Stopwatch.GetElapsedTime(began) + pause >= Timeout)
            {
                return unknown ?? failure;
            }

            await Task.Delay(pause, Cancellation).ConfigureAwait(false);
        }
    }

    public async Task<TReply> ExpectAsync<TReply>(KvRequest request)
        where TReply : KvReply
    {
        var reply = await AskAsync(request).ConfigureAwait(false);
        return reply as TReply ?? throw FailureOf(request, reply);
    }

    /// <returns>Null if the key is absent.</returns>
    public async Task<Found?> GetAsync(Key key)
    {
        var get = new Get(key);
        return FoundIn(get, await AskAsync(get).ConfigureAwait(false));
    }

    /// <returns>The number that the key holds, or null if it is absent.</returns>
    public async Task<long?> GetNumberAsync(Key key) =>
        await GetAsync(key).ConfigureAwait(false) is { } found ? JournalKeys.NumberOf(found.Value.Span) : null;

    /// <returns>Null for each key that is absent.</returns>
    public async Task<Found?[]> GetManyAsync(ImmutableArray<Key> keys)
    {
        if (keys.Length <= 1)
        {
            return keys.IsEmpty ? [] : [await GetAsync(keys[0]).ConfigureAwait(false)];
        }

        var get = new GetMany(keys);
        var answer = await ExpectAsync<ManyAnswered>(get).ConfigureAwait(false);
        return [.. answer.Replies.Select(reply => FoundIn(get, reply))];
    }

    /// <returns>False if a comparison did not hold.</returns>
    public async Task<bool> CommitAsync(IEnumerable<Compare> comparisons, IEnumerable<KvRequest> operations)
    {
        var transaction = new Transaction([.. comparisons], [.. operations], []);
        return await ExpectAsync<TransactionDone>(transaction).ConfigureAwait(false) is { Conflict: null };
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

    /// <summary>The comparison that holds while a key stays as it was read.</summary>
    public static Compare Unchanged(Key key, Revision? read) =>
        new(key, read is { } revision ? new IfRevision(revision) : new IfAbsent());

    private static Found? FoundIn(KvRequest request, KvReply reply) =>
        reply is NotFound ? null : reply as Found ?? throw FailureOf(request, reply);

    private static KvPersistenceException FailureOf(KvRequest request, KvReply reply) =>
        KvPersistenceException.Of(request.IsWrite ? "Cannot write to the store" : "Cannot read from the store", reply);
}
