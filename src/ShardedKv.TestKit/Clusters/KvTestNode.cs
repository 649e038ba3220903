using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit;

/// <summary>
/// One node of a <see cref="KvTestCluster"/>: an actor system that runs the store, with a data directory that survives
/// restarts.
/// </summary>
public sealed class KvTestNode
{
    private readonly KvTestCluster _cluster;
    private readonly LinkNetwork _network;
    private readonly Config _config;
    private ActorSystem? _system;

    internal KvTestNode(KvTestCluster cluster, LinkNetwork network, int index, Config config)
    {
        (_cluster, _network, Index, _config) = (cluster, network, index, config);
        Name = NameOf(index);
    }

    /// <summary>The node's zero-based index.</summary>
    public int Index { get; }

    /// <summary>
    /// The node's name in the cluster's status: <c>n1</c> for index 0, <c>n2</c> for index 1, and so on.
    /// </summary>
    public string Name { get; }

    /// <summary>True if this is one of the <see cref="KvTestClusterOptions.ReadOnlyNodes"/>.</summary>
    public bool IsReadOnly { get; internal init; }

    /// <summary>The node's actor system. Each restart creates a new one.</summary>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public ActorSystem System => _system
        ?? throw new InvalidOperationException(
            $"{Name} is not running. Call RestartAsync to start it with its existing data.");

    /// <summary>The store in the node's actor system.</summary>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public ShardedKvExtension Extension => ShardedKvExtension.Get(System);

    /// <summary>
    /// The node's region actor. Ask it a <see cref="KvRequest"/>, or pass it to the actor under test, which can be in
    /// any actor system of this process.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public IActorRef Region => Extension.Region;

    /// <summary>The node's task-based API.</summary>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public IKvStore Store => Extension.Store;

    /// <summary>False after <see cref="KillAsync"/> or <see cref="StopAsync"/>, until the node is restarted.</summary>
    public bool IsRunning => _system is not null;

    /// <summary>True between <see cref="Pause"/> and <see cref="Resume"/>.</summary>
    public bool IsPaused { get; private set; }

    internal static string NameOf(int index) => $"n{index + 1}";

    /// <summary>Where the others find it in the network in memory.</summary>
    internal static string AddressOf(int index) => $"{NameOf(index)}:1";

    /// <summary>
    /// Simulates a crash, like <c>kill -9</c>. The other nodes lose this one at once, it hands nothing over, and its
    /// pending requests are not answered. Its data is kept.
    /// </summary>
    /// <remarks>
    /// The application's actors on the node stop too, without CoordinatedShutdown. The method does nothing if the node
    /// is not running.
    /// </remarks>
    public Task KillAsync() => EndAsync(static async (node, system) =>
    {
        node._network.Kill(AddressOf(node.Index));
        node.Resume();
        await system.Terminate().ConfigureAwait(false);
    });

    /// <summary>
    /// Stops the node gracefully with CoordinatedShutdown, so that other nodes take over its groups first. The method
    /// does nothing if the node is not running.
    /// </summary>
    public Task StopAsync() => EndAsync(static (node, system) =>
    {
        node.Resume();
        return CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance);
    });

    /// <summary>
    /// Starts the node again with its existing data, and waits until it is serving. A running node is stopped
    /// gracefully first.
    /// </summary>
    /// <exception cref="KvTestTimeoutException">
    /// The node did not start serving in time, for example because it cannot reach a majority.
    /// </exception>
    public async Task RestartAsync()
    {
        await StopAsync().ConfigureAwait(false);
        await StartAsync().ConfigureAwait(false);
        await _cluster.UntilAsync(KvTestCondition.ServedBy(Index)).ConfigureAwait(false);
    }

    /// <summary>
    /// Freezes the store on this node, like <c>SIGSTOP</c> or a long garbage collection. Other nodes take over its
    /// groups, and requests to this node wait for <see cref="Resume"/>. The application's own actors keep running.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public void Pause()
    {
        _ = System;
        IsPaused = true;
        _network.Pause(AddressOf(Index));
    }

    /// <summary>Lets a paused node continue. The method does nothing if the node is not paused.</summary>
    public void Resume()
    {
        IsPaused = false;
        _network.Resume(AddressOf(Index));
    }

    /// <inheritdoc />
    public override string ToString() => Name;

    internal async Task StartAsync()
    {
        var start = new KvTestNodeStart(Index, _cluster.Options.SystemName, _config, _network.NodeSetup(AddressOf(Index)));
        var system = await _cluster.Options.CreateSystem(start).ConfigureAwait(false);
        try
        {
            ShardedKvExtension.Get(system);
            _system = system;
        }
        catch
        {
            await system.Terminate().ConfigureAwait(false);
            throw;
        }
    }

    private async Task EndAsync(Func<KvTestNode, ActorSystem, Task> end)
    {
        if (_system is { } system)
        {
            var ended = Extension.Ended;
            _system = null;
            await end(this, system).ConfigureAwait(false);
            await ended.ConfigureAwait(false);
        }
    }
}
