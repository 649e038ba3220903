using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Akka.Remote.Transport;
using ShardedKv.MultiNode.Lines;
using ShardedKv.MultiNode.Nodes;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace Akka.Remote.TestKit;

/// <summary>
/// Lets the nodes of a spec meet at barriers; and, on the first node only, does things to them and to the network between them. What is done to
/// the network needs <see cref="MultiNodeConfig.TestTransport"/>.
/// </summary>
public class TestConductor
{
    private const int BurstBytes = 1_000;
    private const int BytesPerSecondOfMegabit = 125_000;

    /// <summary>Processes come up one after the other on a busy machine.</summary>
    private static readonly TimeSpan _startMax = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan _orderMax = TimeSpan.FromSeconds(30);

    private readonly Line _runner = ThisNode.Line;
    private readonly IRemoteActorRefProvider _provider;
    private readonly ConcurrentDictionary<RoleName, bool> _busy = [];

    internal TestConductor(ExtendedActorSystem system)
    {
        _provider = (IRemoteActorRefProvider)system.Provider;
        ThisNode.Obey = ObeyAsync;
        ThisNode.Terminate = () => system.Terminate();
    }

    /// <summary>Waits until all nodes are there, at one barrier after the other. Once one has failed, all fail, on all nodes.</summary>
    /// <param name="timeout">For all of the barriers together.</param>
    /// <exception cref="MultiNodeException">It failed; says who had arrived and who had not.</exception>
    public void Enter(TimeSpan timeout, RoleName roleName, ImmutableList<string> names)
    {
        var began = Stopwatch.GetTimestamp();
        foreach (var name in names)
        {
            var left = timeout - Stopwatch.GetElapsedTime(began);
            _runner.AskAsync(new Message.Enter(roleName.Name, name, left > TimeSpan.Zero ? left : TimeSpan.Zero), timeout + _orderMax).GetAwaiter().GetResult();
        }
    }

    /// <summary>Complete when that node is there. Also that of a node which is gone.</summary>
    public async Task<Address> GetAddressFor(RoleName name) => Address.Parse(await _runner.AskAsync(new Message.AddressOf(name.Name), _startMax).ConfigureAwait(false));

    /// <summary>Slows down what one node sends to the other, receives from it, or both.</summary>
    /// <param name="rateMBit">Megabits a second.</param>
    public Task<Done> Throttle(RoleName node, RoleName target, Direction direction, float rateMBit) => Order(
        node,
        async () => new Message.Throttle(
            node.Name, $"{await GetAddressFor(target).ConfigureAwait(false)}", direction, rateMBit));

    /// <summary>Loses all that one node sends to the other, receives from it, or both, without ending their connection.</summary>
    public Task<Done> Blackhole(RoleName node, RoleName target, Direction direction) => Throttle(node, target, direction, 0);

    /// <summary>Undoes <see cref="Throttle"/> and <see cref="Blackhole"/>.</summary>
    public Task<Done> PassThrough(RoleName node, RoleName target, Direction direction) => Throttle(node, target, direction, -1);

    /// <summary>Ends a node's process, without a word to the other nodes' systems. Barriers do without it.</summary>
    /// <returns>Complete when the process is gone.</returns>
    public Task<Done> Exit(RoleName node, int exitValue) =>
        Order(node, () => Task.FromResult<Message>(new Message.Exit(node.Name, exitValue)));

    /// <summary>Terminates a node's actor system, and leaves its process running. Barriers do without the node until it
    /// has called <c>StartNewSystem</c>.</summary>
    public Task<Done> Shutdown(RoleName node) =>
        Order(node, () => Task.FromResult<Message>(new Message.Shutdown(node.Name)));

    /// <summary>Lists the nodes that take part in barriers now.</summary>
    public async Task<IEnumerable<RoleName>> GetNodes() =>
        (await _runner.AskAsync(new Message.Nodes(), _orderMax).ConfigureAwait(false))
        .Split('\n').Select(name => new RoleName(name));

    internal void Start(int participants) =>
        _runner.AskAsync(new Message.Hello(_provider.DefaultAddress.ToString(), participants), _startMax).GetAwaiter().GetResult();

    private async Task<Done> Order(RoleName node, Func<Task<Message>> order)
    {
        if (ThisNode.Index > 0)
        {
            throw new InvalidOperationException("Only the first node conducts");
        }

        if (!_busy.TryAdd(node, true))
        {
            throw new MultiNodeException(
                $"[{node.Name}] has not acknowledged its last order yet. Akka.NET's conductor would drop this one, so "
                + "await each order before you give the next.");
        }

        try
        {
            await _runner.AskAsync(await order().ConfigureAwait(false), _orderMax).ConfigureAwait(false);
            return Done.Instance;
        }
        finally
        {
            _busy.TryRemove(node, out _);
        }
    }

    private async Task ObeyAsync(Message.Throttle order)
    {
        ThrottleMode mode = order.RateMBit switch
        {
            < 0 => Unthrottled.Instance,
            0 => Transport.Blackhole.Instance,
            _ => new TokenBucket(BurstBytes, order.RateMBit * BytesPerSecondOfMegabit, 0, 0),
        };
        var throttle = new SetThrottle(Address.Parse(order.Target), order.Direction, mode);

        // A transport without the adapter takes the command, too, and does nothing.
        if (!_provider.DefaultAddress.Protocol.Contains(Scheme, StringComparison.Ordinal) || !await _provider.Transport.ManagementCommand(throttle).ConfigureAwait(false))
        {
            throw new MultiNodeException("The network cannot be disturbed: set TestTransport = true in the MultiNodeConfig");
        }
    }
}
