using ShardedKv.Core.Requests;

namespace ShardedKv.Client.Http;

/// <summary>Has a request answered by whichever node of a cluster can. All that is ever sent again, to the same node or another, is sent again here.</summary>
internal sealed class ClusterHttp : IDisposable
{
    private static readonly TimeSpan PauseFirst = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    private readonly Shortcuts _shortcuts;
    private volatile bool _waitsForConnection;

    /// <param name="time">Decides when the list of nodes is updated, and when the wait for one answer ends. Null is the
    /// system's clock.</param>
    /// <exception cref="ArgumentException">A header, the handler or the zone cannot be used.</exception>
    public ClusterHttp(KvClientOptions options, TimeProvider? time = null)
    {
        if (options.Zone?.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_') == false)
        {
            throw new ArgumentException(
                $"No node can have the zone '{options.Zone}'. Use only letters, digits, '.', '-' and '_'.",
                nameof(options));
        }

        _waitsForConnection = options.WaitsForFirstConnection;
        Http = new NodeHttp(options, time);
        Nodes = new KnownNodes(Http, options.Nodes, asksForStatus: options.LearnsLeaders || !options.IdentifiesUser);
        Updates = new NodeUpdates(Http, Nodes, time ?? TimeProvider.System);
        _shortcuts = new Shortcuts(Http, Nodes.Given, options, TimeProvider.System);
        Zone = string.IsNullOrEmpty(options.Zone)
            ? null
            : new ZoneNodes(Http, Nodes, _shortcuts, options.Zone, time ?? TimeProvider.System);
    }

    public NodeHttp Http { get; }

    public KnownNodes Nodes { get; }

    public NodeUpdates Updates { get; }

    /// <summary>Null if the client has no zone.</summary>
    public ZoneNodes? Zone { get; }

    /// <summary>Asks until an attempt settles it, or the time has run out.</summary>
    /// <param name="first">Null: the node that helped last.</param>
    /// <param name="isShortcut">The first attempt gives up early, so it does not use up its node's turn.</param>
    /// <returns>The last attempt's verdict, which is not settled when the time has run out.</returns>
    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public async Task<Verdict<T>> AskAsync<T>(
        TimeSpan patience, Func<Attempt, Task<Verdict<T>>> ask, CancellationToken cancellation, Uri? first = null,
        bool isShortcut = false)
    {
        var time = TimeProvider.System;
        var began = time.GetTimestamp();
        var (node, pause) = (first ?? Nodes.First, PauseFirst);

        // A load balancer is asked again until the time is over, so the learned addresses get their turn anyway.
        var unasked = Nodes.Only is null || Nodes.IsFollowing ? Nodes.All : Nodes.Given;
        for (var asked = 1; ; asked++)
        {
            var isLast = unasked.Count == 0 || (unasked is [var last] && last == node);
            var attempt = new Attempt(node, patience - time.GetElapsedTime(began), isLast) { Unasked = unasked };
            var verdict = await ask(attempt).ConfigureAwait(false);
            if (verdict is Verdict<T>.Settled)
            {
                // A node that was chosen for this request need not be the best one for others.
                if (node != first)
                {
                    Nodes.Prefer(node);
                }

                return verdict;
            }

            unasked = isShortcut && asked == 1 ? unasked : [.. unasked.Where(other => other != node)];
            if (verdict is Verdict<T>.Elsewhere)
            {
                Nodes.Avoid(node);
            }

            var left = patience - time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
            {
                return verdict;
            }

            switch (verdict)
            {
                case Verdict<T>.Again again when again.Pause >= left:
                    return verdict;
                case Verdict<T>.Again again:
                    await Task.Delay(again.Pause, BlockingCall.Time, cancellation).ConfigureAwait(false);
                    break;
                case Verdict<T>.There there when there.Node != node:
                    node = there.Node;
                    break;
                default:
                    if (asked % Nodes.Count == 0)
                    {
                        await Task.Delay(pause < left ? pause : left, BlockingCall.Time, cancellation)
                            .ConfigureAwait(false);
                        pause = pause * 2 < PauseMax ? pause * 2 : PauseMax;
                        await Nodes.RefreshAsync(left - pause, cancellation).ConfigureAwait(false);
                    }

                    // Learned addresses may all be out of date, so the given ones come first unless they have left.
                    var next = Nodes.After(node);
                    var isInTurn = unasked.Count == 0 || (unasked.Contains(next) && Nodes.ComesFirst(next));
                    node = isInTurn ? next : unasked[0];
                    break;
            }
        }
    }

    /// <summary>Sends a request for as long as <see cref="Retries"/> says, within the patience.</summary>
    /// <returns>The answer that counts; when none came, the reasons of all. <see cref="NodeAnswer.Lost"/>: a write may have been done.</returns>
    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public Task<NodeAnswer> SendAsync(NodeRequest request, TimeSpan patience, CancellationToken cancellation)
    {
        var leader = _shortcuts.FirstNodeFor(request.Keyed);
        return Zone is not null && request.WeakTier is not null
            ? SendNearbyFirstAsync(Zone, request, patience, cancellation)
            : SendToAnyAsync(request, patience, leader, first: leader, cancellation);
    }

    /// <inheritdoc />
    public void Dispose() => Http.Dispose();

    private async Task<NodeAnswer> SendNearbyFirstAsync(
        ZoneNodes zone, NodeRequest read, TimeSpan patience, CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        var nearby = await zone.ReadAsync(read, patience, cancellation).ConfigureAwait(false);
        if (nearby is not null && ZoneNodes.Settles(read, nearby))
        {
            return nearby;
        }

        var left = patience - TimeProvider.System.GetElapsedTime(began);
        var first = zone.IsPassedOver(Nodes.First, read) ? Nodes.After(Nodes.First) : null;
        var distant = await SendToAnyAsync(read, left, leader: null, first, cancellation).ConfigureAwait(false);

        // That the nearby copy is too old says more than that the other nodes cannot be reached.
        return distant is not NodeAnswer.Answered && nearby is NodeAnswer.Answered ? nearby : distant;
    }

    private async Task<NodeAnswer> SendToAnyAsync(
        NodeRequest request, TimeSpan patience, Uri? leader, Uri? first, CancellationToken cancellation)
    {
        var retries = new Retries(request, Nodes.Only, _waitsForConnection);
        var next = leader is null ? request : request with { IsShortcut = true };
        var verdict = await AskAsync<NodeAnswer>(
            patience,
            async attempt =>
            {
                if (!retries.IsWorthSending(attempt))
                {
                    return new Verdict<NodeAnswer>.Elsewhere("the timeout expired");
                }

                var mayLeave = !attempt.IsLast && request is { TakesTimeout: true, IsPolled: false };
                var sent = mayLeave ? next with { Alternatives = attempt.Unasked } : next;
                ClientTelemetry.Asking(attempt.Node);
                var answer = await _shortcuts.SendAsync(attempt.Node, sent, attempt.Left, cancellation)
                    .ConfigureAwait(false);
                next = request;
                Updates.After(attempt.Node, answer);
                if (answer is NodeAnswer.Answered && !_waitsForConnection)
                {
                    _waitsForConnection = true;
                }

                if (retries.After(attempt, answer) is { } final)
                {
                    return new Verdict<NodeAnswer>.Settled(final);
                }

                return Retries.RateLimitPause(answer) is { } pause
                    ? new Verdict<NodeAnswer>.Again(answer.Words, pause)
                    : new Verdict<NodeAnswer>.Elsewhere("the request is being retried");
            },
            cancellation,
            first,
            isShortcut: leader is not null).ConfigureAwait(false);
        return verdict is Verdict<NodeAnswer>.Settled settled ? settled.Value : retries.Outcome;
    }
}
