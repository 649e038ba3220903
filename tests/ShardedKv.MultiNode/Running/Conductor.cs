using System.Collections.Immutable;
using System.Diagnostics;
using ShardedKv.MultiNode.Lines;

namespace ShardedKv.MultiNode.Running;

/// <summary>
/// Answers the nodes of a run: lets them begin together and meet at barriers, tells them each other's addresses, and passes on the first node's orders.
/// In the runner's process, so that it works whatever becomes of a node. For any thread.
/// </summary>
internal sealed class Conductor : IDisposable
{
    /// <summary>From the order to the end of the process.</summary>
    private static readonly TimeSpan _exitMax = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private readonly Timer _clock;
    private readonly ImmutableDictionary<string, TaskCompletionSource<string>> _addresses;
    private readonly Dictionary<string, TaskCompletionSource<string>> _waiting = [];
    private readonly TaskCompletionSource<string> _begun = NewAnswer();
    private BarrierCoordinator _barriers = BarrierCoordinator.Empty;

    public Conductor(IEnumerable<string> roles)
    {
        _addresses = roles.ToImmutableDictionary(role => role, _ => NewAnswer());
        _clock = new Timer(_ => Apply(barriers => barriers.Tick(Now)));
    }

    /// <summary>By their roles; set before any of them can ask.</summary>
    public IReadOnlyDictionary<string, NodeProcess> Nodes { private get; set; } = ImmutableDictionary<string, NodeProcess>.Empty;

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    public async Task<string> AnswerAsync(string node, Message request)
    {
        switch (request)
        {
            case Message.Hello hello:
                Admit(node, hello);
                return await _begun.Task.ConfigureAwait(false);
            case Message.AddressOf of:
                return await _addresses[of.Node].Task.ConfigureAwait(false);
            case Message.Enter enter:
                return await EnterAsync(enter).ConfigureAwait(false);
            case Message.Throttle throttle:
                return await Nodes[throttle.Node].Line.AskAsync(throttle, Timeout.InfiniteTimeSpan).ConfigureAwait(false);
            case Message.Shutdown shutdown:
                Apply(barriers => barriers.Remove(shutdown.Node));
                return await Nodes[shutdown.Node].Line.AskAsync(shutdown, _exitMax).ConfigureAwait(false);
            case Message.Nodes:
                return string.Join('\n', _barriers.Nodes);
            case Message.Exit exit:
                Apply(barriers => barriers.Remove(exit.Node));
                await Nodes[exit.Node].ExitAsync(exit).WaitAsync(_exitMax).ConfigureAwait(false);
                return "";
            default:
                throw new MultiNodeException($"The runner takes no {request}");
        }
    }

    /// <summary>The node's process has ended.</summary>
    public void Lose(string node)
    {
        Apply(barriers => barriers.Lose(node));
        _begun.TrySetException(new MultiNodeException($"[{node}] has ended before all nodes had come"));
    }

    public void Dispose() => _clock.Dispose();

    private static TaskCompletionSource<string> NewAnswer() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Admit(string node, Message.Hello hello)
    {
        _addresses[node].TrySetResult(hello.Address);
        lock (_lock)
        {
            _barriers = _barriers.Join(node);
            if (_barriers.Nodes.Count >= hello.Participants)
            {
                _begun.TrySetResult("");
            }
        }
    }

    private Task<string> EnterAsync(Message.Enter request)
    {
        var answer = NewAnswer();
        lock (_lock)
        {
            _waiting[request.Node] = answer;
            Apply(barriers => barriers.Enter(request.Node, request.Barrier, Now, request.Timeout));
        }

        return answer.Task;
    }

    private void Apply(Func<BarrierCoordinator, (BarrierCoordinator Next, ImmutableArray<BarrierAnswer> Answers)> step)
    {
        lock (_lock)
        {
            (_barriers, var answers) = step(_barriers);
            foreach (var (node, failure) in answers)
            {
                _ = failure is null ? _waiting[node].TrySetResult("") : _waiting[node].TrySetException(new MultiNodeException(failure));
            }

            // A millisecond more than left: a timer that is early would find nothing due.
            var left = _barriers.Barrier is null ? Timeout.InfiniteTimeSpan : _barriers.Deadline - Now + TimeSpan.FromMilliseconds(1);
            _clock.Change(left < TimeSpan.Zero && left != Timeout.InfiniteTimeSpan ? TimeSpan.Zero : left, Timeout.InfiniteTimeSpan);
        }
    }
}
