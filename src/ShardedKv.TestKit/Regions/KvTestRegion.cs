using Akka.Actor;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.TestKit.Regions;

namespace ShardedKv.TestKit;

/// <summary>
/// An in-memory store for unit tests, with no cluster, disk or start-up time. It runs the real store's code for
/// revisions, conditions, idempotency keys, limits and session tokens, and a test can inject failures.
/// </summary>
/// <remarks>It is thread-safe, and applies requests one at a time.</remarks>
/// <param name="time">
/// The clock for TTLs, reminders, the deadlines of watches, and the expiry of write ids after an hour. Null uses the
/// system clock.
/// </param>
public sealed class KvTestRegion(TimeProvider? time = null) : IKvStore, IServesBlockingCalls, IStoreInternals
{
    /// <summary>Of a watch that names none, as in the real region's settings.</summary>
    private static readonly TimeSpan WatchDeadline = TimeSpan.FromSeconds(10);

    /// <summary>How often it is looked for expired keys and passed deadlines while a watch waits.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly MemoryGroup _group = new(time ?? TimeProvider.System);
    private readonly List<PlannedAnswer> _planned = [];
    private readonly ReversingQueue _reversing = new();

    /// <summary>
    /// If true, requests overtake each other wherever they can in the real store, so that a test fails if your code
    /// relies on an order that is not guaranteed. The default is false: each request is applied at once.
    /// </summary>
    /// <remarks>
    /// Requests are collected for 10 ms of real time and then applied newest first. The messages that one actor sends
    /// for one key keep their order.
    /// </remarks>
    public bool Reorders { get; init; }

    /// <summary>
    /// The number of replies from <see cref="AnswerNext"/> and <see cref="LoseNextAnswer"/> that no request has
    /// received yet.
    /// </summary>
    public int PlannedAnswers
    {
        get
        {
            lock (_lock)
            {
                return _planned.Count;
            }
        }
    }

    /// <summary>
    /// Creates an actor that stands in for the region actor (<c>ShardedKvExtension.Region</c>). All actors from the
    /// same <see cref="KvTestRegion"/> share its data.
    /// </summary>
    public IActorRef ActorIn(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.ActorOf(Props.Create(() => new TestRegionActor(this)));
    }

    /// <summary>
    /// Makes the next matching request fail with <paramref name="reply"/> without being applied. Replies from several
    /// calls are used in order.
    /// </summary>
    /// <param name="reply">
    /// <see cref="Busy"/>, <see cref="Unavailable"/> or <see cref="Rejected"/>, which match any request;
    /// <see cref="OutcomeUnknown"/> or <see cref="ReadOnly"/>, which match only writes; <see cref="TooStale"/>, which
    /// matches only reads; <see cref="RangePartlyDeleted"/>, which matches only a <see cref="DeleteRange"/>; or
    /// <see cref="Compacted"/>, which matches only a watch that has a <see cref="Watch.From"/>.
    /// </param>
    /// <param name="to">A further condition that the request must meet. Null adds none.</param>
    /// <exception cref="ArgumentException"><paramref name="reply"/> is not one of these failures.</exception>
    public void AnswerNext(KvReply reply, Predicate<KvRequest>? to = null)
    {
        Predicate<KvRequest> fits = reply switch
        {
            Busy or Unavailable or Rejected => static _ => true,
            OutcomeUnknown or ReadOnly => static request => request.IsWrite,
            TooStale => static request => !request.IsWrite,
            RangePartlyDeleted => static request => request is { IsWrite: true, Type.Subject: Subject.Range },
            Compacted => static request => request is Watch { From: not null },
            _ => throw new ArgumentException(
                $"{reply} is not a failure that can be injected. To control what a request finds, "
                + "write the data with Put first.",
                nameof(reply)),
        };
        Plan(new PlannedAnswer(request => fits(request) && to?.Invoke(request) != false, reply, IsDone: false));
    }

    /// <summary>
    /// Applies the next matching write but replies <see cref="OutcomeUnknown"/>, as if the leader had crashed before
    /// answering.
    /// </summary>
    /// <param name="to">A condition that the write must meet. Null matches any write.</param>
    public void LoseNextAnswer(Predicate<KvRequest>? to = null) => Plan(new PlannedAnswer(
        request => request.IsWrite && to?.Invoke(request) != false, new OutcomeUnknown(
            "the test dropped the reply (LoseNextAnswer)"), IsDone: true));

    /// <inheritdoc />
    public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(deadline ?? TimeSpan.MaxValue, TimeSpan.Zero, nameof(deadline));
        return cancellation.IsCancellationRequested ? Task.FromCanceled<KvReply>(cancellation) : Answer(request, deadline, cancellation);
    }

    Task<TimeBounds?> IStoreInternals.GetTimeAsync() => Task.FromResult<TimeBounds?>(TimeBounds.Of(_time));

    /// <summary>A blocking call overtakes all collected requests at once, because collecting needs the thread pool.
    /// </summary>
    internal Task<KvReply> Answer(KvRequest request, TimeSpan? deadline, CancellationToken cancellation = default) =>
        Reorders && BlockingCall.Current is null
            ? _reversing.HoldAsync(() => Apply(request, deadline, cancellation))
            : Apply(request, deadline, cancellation);

    /// <summary>The task is complete on return, unless the request waits for a change or a lock.</summary>
    private Task<KvReply> Apply(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
    {
        // A waiting watch is found by its identity, and callers may share one object.
        request = request is Watch { From: not null } ? request with { } : request;
        Task<KvReply> answer;
        lock (_lock)
        {
            var planned = _planned.Find(planned => planned.Fits(request));
            if (planned is not null)
            {
                _planned.Remove(planned);
                if (planned.IsDone)
                {
                    _ = _group.Do(request, WatchDeadline);
                }

                return Task.FromResult(planned.Reply.FinalFor(request));
            }

            answer = _group.Do(request, deadline ?? WatchDeadline);
        }

        return answer.IsCompleted ? answer : WaitAsync(request, answer, cancellation);
    }

    private async Task<KvReply> WaitAsync(KvRequest request, Task<KvReply> answer, CancellationToken cancellation)
    {
        await using var timer = _time.CreateTimer(_ => Look(), null, LookInterval, LookInterval).ConfigureAwait(false);
        try
        {
            return await answer.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (request is Watch { From: not null })
        {
            lock (_lock)
            {
                _group.Cancel(request);
            }

            WatchCanceledException.ThrowIfAdvanced(request, await answer.ConfigureAwait(false), cancellation);
            throw;
        }
    }

    private void Look()
    {
        lock (_lock)
        {
            _group.Look();
        }
    }

    private void Plan(PlannedAnswer answer)
    {
        lock (_lock)
        {
            _planned.Add(answer);
        }
    }

    private sealed record PlannedAnswer(Predicate<KvRequest> Fits, KvReply Reply, bool IsDone);
}
