using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting;

/// <summary>For services that are made before the actor system starts: waits until the store is in it.</summary>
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
                var region = registry.GetAsync<ShardedKvRegion>(patience.Token);
                var started = BlockingCall.Current?.Update(() => region) ?? region;
                await started.WaitAsync(patience.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                return null;
            }
        }

        return services.GetRequiredService<ActorSystem>();
    }
}
