using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace Akka.Remote.TestKit;

/// <summary>
/// A test that runs in several processes at once, one for each role. Every process runs the same method; what only some
/// shall do stands in <see cref="RunOn"/>, and <see cref="EnterBarrier"/> brings them together again.
/// </summary>
public abstract class MultiNodeSpec : TestKitBase, IDisposable
{
    private static readonly TimeSpan _barrierTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns when all participants are there.</summary>
    /// <param name="type">Gives the system its name, alike on all nodes.</param>
    protected MultiNodeSpec(MultiNodeConfig config, Type type)
        : base(new XunitAssertions(), ActorSystem.Create(type.Name, config.Config))
    {
        (Myself, Roles) = (config.Myself, config.Roles);
        TestConductor = new TestConductor((ExtendedActorSystem)Sys);
        TestConductor.Start(InitialParticipantsValueFactory);
        AtStartup();
    }

    public RoleName Myself { get; }

    public ImmutableList<RoleName> Roles { get; }

    protected TestConductor TestConductor { get; private set; }

    /// <summary>No node begins before so many are there.</summary>
    protected abstract int InitialParticipantsValueFactory { get; }

    internal static Config BaseConfig { get; } = ConfigurationFactory.ParseString(
        """
        akka {
          loglevel = WARNING
          stdout-loglevel = WARNING
          actor.provider = remote
          remote.dot-netty.tcp {
            hostname = "127.0.0.1"
            port = 0
          }
          coordinated-shutdown {
            terminate-actor-system = off
            run-by-actor-system-terminate = off
            run-by-clr-shutdown-hook = off
          }
        }
        """).WithFallback(DefaultConfig);

    /// <exception cref="ArgumentException">No node is named.</exception>
    public void RunOn(Action thunk, params RoleName[] nodes)
    {
        if (IsOneOf(nodes))
        {
            thunk();
        }
    }

    /// <inheritdoc cref="RunOn"/>
    public Task RunOnAsync(Func<Task> thunkAsync, params RoleName[] nodes) => IsOneOf(nodes) ? thunkAsync() : Task.CompletedTask;

    public bool IsNode(params RoleName[] nodes) => nodes.Contains(Myself);

    /// <summary>
    /// Waits until all nodes are there, at one barrier after the other, for the time of <c>akka.testconductor.barrier-timeout</c> (30 s) or what is left
    /// of the Within around it. A barrier that fails on one node fails on all, and all later ones with it.
    /// </summary>
    public void EnterBarrier(params string[] name) =>
        TestConductor.Enter(RemainingOr(Sys.Settings.Config.GetTimeSpan("akka.testconductor.barrier-timeout", _barrierTimeout)), Myself, [.. name]);

    /// <summary>The root of a node's paths: <c>Node(role) / "user" / "echo"</c>. Waits until that node is there.</summary>
    public ActorPath Node(RoleName role) => new RootActorPath(TestConductor.GetAddressFor(role).GetAwaiter().GetResult());

    public void Dispose()
    {
        Dispose(true);
        GC.SuppressFinalize(this);
    }

    protected void Dispose(bool disposing)
    {
        Shutdown(Sys);
        AfterTermination();
    }

    /// <summary>Starts another actor system at the address of the first, which must have terminated, with a copy of its
    /// settings. The node then takes part in barriers again, and <c>Sys</c> stays the old system.</summary>
    protected ActorSystem StartNewSystem()
    {
        var port = ((ExtendedActorSystem)Sys).Provider.DefaultAddress.Port;
        var config = ConfigurationFactory.ParseString($"akka.remote.dot-netty.tcp.port = {port}");
        var system = ActorSystem.Create(Sys.Name, config.WithFallback(Sys.Settings.Config));
        TestConductor = new TestConductor((ExtendedActorSystem)system);
        TestConductor.Start(participants: 1);
        return system;
    }

    /// <summary>Called on each node when all participants are there, before the derived class's constructor.</summary>
    protected virtual void AtStartup()
    {
    }

    /// <summary>Called on each node when its system has ended.</summary>
    protected virtual void AfterTermination()
    {
    }

    private bool IsOneOf(RoleName[] nodes) =>
        nodes.Length > 0 ? IsNode(nodes) : throw new ArgumentException("No node is given to run on", nameof(nodes));
}
