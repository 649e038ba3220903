using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit;

/// <summary>One node of a <see cref="KvTestCluster"/>: an actor system with the store in it, on a data directory that it finds again when it is restarted.</summary>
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

    /// <summary>From 0.</summary>
    public int Index { get; }

    /// <summary>As the cluster's status has it: n1 for the first.</summary>
    public string Name { get; }

    /// <exception cref="InvalidOperationException">The node does not run.</exception>
    public ActorSystem System => _system
        ?? throw new InvalidOperationException(
            $"{Name} is not running. Call RestartAsync to start it with its existing data.");

    /// <summary>The store in <see cref="System"/>, as the application gets it.</summary>
    /// <exception cref="InvalidOperationException">The node does not run.</exception>
    public ShardedKvExtension Extension => ShardedKvExtension.Get(System);

    /// <summary>Ask it a <see cref="KvRequest"/>, or give it to the actor that is tested, of this actor system or another one in the process.</summary>
    /// <exception cref="InvalidOperationException">The node does not run.</exception>
    public IActorRef Region => Extension.Region;

    /// <summary>The same without an actor: one request, one answer.</summary>
    /// <exception cref="InvalidOperationException">The node does not run.</exception>
    public IKvStore Store => Extension.Store;

    /// <summary>False after <see cref="KillAsync"/> and <see cref="StopAsync"/>.</summary>
    public bool IsRunning => _system is not null;

    /// <summary>Between <see cref="Pause"/> and <see cref="Resume"/>.</summary>
    public bool IsPaused { get; private set; }

    internal static string NameOf(int index) => $"n{index + 1}";

    /// <summary>Where the others find it in the network in memory.</summary>
    internal static string AddressOf(int index) => $"{NameOf(index)}:1";

    /// <summary>Ends the node as <c>kill -9</c> would: the others lose it at once, nothing is handed over, and what it had not answered stays unanswered. Its data is kept.</summary>
    /// <remarks>The application's part of the actor system ends as well, without CoordinatedShutdown. Harmless for a node that does not run.</remarks>
    public Task KillAsync() => EndAsync(static async (node, system) =>
    {
        node._network.Kill(AddressOf(node.Index));
        node.Resume();
        await system.Terminate().ConfigureAwait(false);
    });

    /// <summary>Ends the node in order, by CoordinatedShutdown: others lead its groups before it goes. Harmless for a node that does not run.</summary>
    public Task StopAsync() => EndAsync(static (node, system) =>
    {
        node.Resume();
        return CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance);
    });

    /// <summary>Starts the node again, on the data that it has; one that runs is stopped before. It serves when the task ends.</summary>
    /// <exception cref="KvTestTimeoutException">It does not come to serve: a node without a majority cannot.</exception>
    public async Task RestartAsync()
    {
        await StopAsync().ConfigureAwait(false);
        await StartAsync().ConfigureAwait(false);
        await _cluster.UntilAsync(KvTestCondition.ServedBy(Index)).ConfigureAwait(false);
    }

    /// <summary>The store on this node stands still, as in a process that got SIGSTOP or collects garbage: others take over, and requests that are made here wait for
    /// <see cref="Resume"/>. The application's own actors go on.</summary>
    public void Pause()
    {
        _ = System;
        IsPaused = true;
        _network.Pause(AddressOf(Index));
    }

    /// <summary>The node goes on where it was. Harmless for one that is not paused.</summary>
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
