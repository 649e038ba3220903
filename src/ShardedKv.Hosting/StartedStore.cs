using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting;

/// <summary>For callers that come before the host has started, such as those that seed data: starts the store, and
/// waits until it is in the actor system.</summary>
internal static class StartedStore
{
    /// <returns>Null: it has not started within that time.</returns>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    public static async Task<ActorSystem?> WithinAsync(IServiceProvider services, TimeSpan wait, CancellationToken cancellation)
    {
        var registry = services.GetRequiredService<IReadOnlyActorRegistry>();
        if (!registry.TryGet<ShardedKvRegion>(out _))
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            using var timer = BlockingCall.CancelAfter(patience, wait);
            try
            {
                // On another thread, because the caller may be part of creating the actor system.
                var region = Task.Run(() => StartAsync(patience.Token), CancellationToken.None);
                var started = BlockingCall.Current?.Update(() => region) ?? region;
                await started.WaitAsync(patience.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                return null;
            }
        }

        return services.GetRequiredService<ActorSystem>();

        Task<IActorRef> StartAsync(CancellationToken patience)
        {
            StoreSetup.Start(services.GetRequiredService<ActorSystem>());
            return registry.GetAsync<ShardedKvRegion>(patience);
        }
    }
}
