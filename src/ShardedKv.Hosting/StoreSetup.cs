using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Hosting;

namespace ShardedKv.Hosting;

/// <summary>Starts the store in its actor system, once, for whoever needs it first: the host, the actors that are
/// registered after it, or a request that is made before the host starts.</summary>
internal sealed class StoreSetup : Setup
{
    private readonly Action<ActorSystem> _start;
    private Lazy<bool>? _started;

    private StoreSetup(Action<ActorSystem> start) => _start = start;

    public static AkkaConfigurationBuilder AddTo(AkkaConfigurationBuilder builder, Action<ActorSystem> start) =>
        builder.AddSetup(new StoreSetup(start)).WithActors((system, _) => Start(system));

    /// <summary>Does nothing in an actor system without a store. If the start fails, every call throws.</summary>
    public static void Start(ActorSystem system)
    {
        if (system.Settings.Setup.Get<StoreSetup>() is { HasValue: true, Value: var setup })
        {
            _ = LazyInitializer.EnsureInitialized(ref setup._started, () => new Lazy<bool>(Run)).Value;

            bool Run()
            {
                setup._start(system);
                return true;
            }
        }
    }
}
