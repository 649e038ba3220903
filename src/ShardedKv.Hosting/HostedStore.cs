using System.Diagnostics;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Hosting;

/// <summary>The store for services that are made before the actor system starts: requests wait for the region until their deadline.</summary>
internal sealed class HostedStore(IServiceProvider services) : IServesBlockingCalls, IStoreInternals, IReportsReadiness
{
    private const string NotStarted =
        "the application's actor system has not started the store. Use AddShardedKv, or call WithShardedKv or "
        + "WithShardedKvClient in AddAkka. Code that configures the actor system cannot use the store, and "
        + "configuration that is read from an embedded store needs optional: true";

    /// <summary>Code that runs before the host waits so long for a new cluster, besides its request's deadline.
    /// </summary>
    private static readonly TimeSpan FormingTimeMax = TimeSpan.FromMinutes(1);

    private readonly HostStart _host = services.GetRequiredService<HostStart>();
    private IKvStore? _store;
    private volatile bool _hasWaited;

    /// <summary>The store's own is known once it has started.</summary>
    public TimeSpan Deadline => IStoreInternals.Of(_store).Deadline;

    public IReportsReadiness Readiness => this;

    public bool IsStarting => Started is not { } store || KvReadiness.IsStarting(store);

    public bool IsRestoring => Started is { } store && KvReadiness.IsRestoring(store);

    /// <summary>Null until the actor system has started the store.</summary>
    private IKvStore? Started => _store
        ?? (services.GetRequiredService<IReadOnlyActorRegistry>().TryGet<ShardedKvRegion>(out _)
            ? StoreOf(services.GetRequiredService<ActorSystem>())
            : null);

    public static IKvStore Of(ActorSystem system, IReadOnlyActorRegistry registry) =>
        system.Settings.Setup.Get<GivenStore>() is { HasValue: true } given ? given.Value.Store
        : system.HasExtension<ShardedKvClientNode>() ? ShardedKvClientNode.Get(system).Store
        : system.HasExtension<ShardedKvExtension>() ? ShardedKvExtension.Get(system).Store
        : new ActorStore(registry.Get<ShardedKvRegion>());

    public Task<TimeBounds?> GetTimeAsync() =>
        Started is { } store ? IStoreInternals.Of(store).GetTimeAsync() : Task.FromResult<TimeBounds?>(null);

    public Task<int?> GetLevelAsync(CancellationToken cancellation) =>
        Started is { } store ? IStoreInternals.Of(store).GetLevelAsync(cancellation) : Task.FromResult<int?>(null);

    public async Task<Unready?> CheckAsync(TimeSpan wait, CancellationToken cancellation) =>
        await StartedStore.WithinAsync(services, wait, cancellation).ConfigureAwait(false) is { } system
            ? await KvReadiness.CheckAsync(StoreOf(system), wait, cancellation).ConfigureAwait(false)
            : new Unready(NotStarted);

    public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
        (_hasWaited || _host.HasBegun) && _store is { } store
            ? BlockingCall.AskAsync(store, request, deadline, cancellation)
            : AskFirstAsync(request, deadline, cancellation);

    private async Task<KvReply> AskFirstAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        var system = await StartedStore.WithinAsync(services, deadline ?? Deadline, cancellation).ConfigureAwait(false);
        if (system is null)
        {
            return new Unavailable(NotStarted);
        }

        var left = deadline - Stopwatch.GetElapsedTime(began);
        if (!_host.HasBegun && !_hasWaited)
        {
            try
            {
                await StoreOf(system).WaitUntilReadyAsync(FormingTimeMax, cancellation).ConfigureAwait(false);
            }
            catch (KvUnavailableException)
            {
                // The request's own failure says what the store waits for.
            }

            (_hasWaited, left) = (true, deadline);
        }

        left = left <= TimeSpan.Zero ? TimeSpan.FromMilliseconds(1) : left;
        return await BlockingCall.AskAsync(StoreOf(system), request, left, cancellation).ConfigureAwait(false);
    }

    private IKvStore StoreOf(ActorSystem system) =>
        _store ??= Of(system, services.GetRequiredService<IReadOnlyActorRegistry>());
}
