using Akka.Actor;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit.Regions;

namespace ShardedKv.TestKit;

/// <summary>
/// The store in memory, for the test of one actor or class: no cluster, no disk, nothing to wait for. It answers as the real one does, by the same code: revisions, conditions, appends,
/// repeated ids, bounds and session tokens. A test can have it answer with a failure.
/// </summary>
/// <remarks>Any thread. Requests are done one after the other.</remarks>
/// <param name="time">By which keys expire, watches end and ids of writes are forgotten (after an hour); null: the system's.</param>
public sealed class KvTestRegion(TimeProvider? time = null) : IKvStore
{
    /// <summary>Of a watch that names none, as in the real region's settings.</summary>
    private static readonly TimeSpan WatchDeadline = TimeSpan.FromSeconds(10);

    /// <summary>How often it is looked for expired keys and passed deadlines while a watch waits.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly MemoryGroup _group = new(time ?? TimeProvider.System);
    private readonly List<PlannedAnswer> _planned = [];

    /// <summary>Answers of <see cref="AnswerNext"/> and <see cref="LoseNextAnswer"/> that no request has taken yet.</summary>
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

    /// <summary>An actor to Ask or Tell, in place of <c>ShardedKvExtension.Region</c>. All that are made share what is stored.</summary>
    public IActorRef ActorIn(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.ActorOf(Props.Create(() => new TestRegionActor(this)));
    }

    /// <summary>The next request is not done, and is answered so. Called several times, the answers go out in their order.</summary>
    /// <param name="reply">A failure: <see cref="Busy"/>, <see cref="Unavailable"/> or <see cref="Rejected"/>; to a write also <see cref="OutcomeUnknown"/> and <see cref="ReadOnly"/>, to a
    /// read <see cref="TooStale"/>, and to a watch that goes on <see cref="Compacted"/>. These wait for a request of their kind.</param>
    /// <param name="to">Which request it waits for; null: any.</param>
    /// <exception cref="ArgumentException">The reply is none of these.</exception>
    public void AnswerNext(KvReply reply, Predicate<KvRequest>? to = null)
    {
        Predicate<KvRequest> fits = reply switch
        {
            Busy or Unavailable or Rejected => static _ => true,
            OutcomeUnknown or ReadOnly => static request => request.IsWrite,
            TooStale => static request => !request.IsWrite,
            Compacted => static request => request is Watch { From: not null },
            _ => throw new ArgumentException(
                $"{reply} is not a failure that can be injected. To control what a request finds, "
                + "write the data with Put first.",
                nameof(reply)),
        };
        Plan(new PlannedAnswer(request => fits(request) && to?.Invoke(request) != false, reply, IsDone: false));
    }

    /// <summary>The next write is done, and answered <see cref="OutcomeUnknown"/>, as when its leader dies in between.</summary>
    /// <param name="to">Which write; null: any.</param>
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

    /// <summary>Has been done when it returns, but for a watch that waits.</summary>
    internal Task<KvReply> Answer(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        // A waiting watch is found by its identity, and callers may share one object.
        request = request is Watch watch ? watch with { } : request;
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
        catch (OperationCanceledException) when (request is Watch watch)
        {
            lock (_lock)
            {
                _group.Cancel(watch);
            }

            WatchCanceledException.ThrowIfAdvanced(watch, await answer.ConfigureAwait(false), cancellation);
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
