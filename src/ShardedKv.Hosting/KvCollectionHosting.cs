using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting;

/// <summary>Registers typed collections with Akka.Hosting.</summary>
public static class KvCollectionHosting
{
    /// <summary>An index can also become incomplete later, if it is dropped and a put adds it again.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(30);

    /// <summary>Builds the collection's new indexes in the background, and logs an error while it cannot. It also logs
    /// the warnings of <see cref="KvCollection{T}.CheckIndexesAsync"/>.</summary>
    /// <param name="view">Adds the prefix or the serializer with which the application uses the collection.</param>
    public static AkkaConfigurationBuilder WithCollection<T>(
        this AkkaConfigurationBuilder builder, KvCollection<T> collection, Func<IKvStore, IKvStore>? view = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(collection);
        collection.IsBuiltInBackground = true;
        return builder.AddStartup((system, registry) =>
        {
            var store = registry.TryGet<ShardedKvRegion>(out _)
                ? HostedStore.Of(system, registry)
                : throw new InvalidOperationException(
                    "WithCollection needs a store. Call WithShardedKv or WithShardedKvClient, or register a test "
                    + "double's actor as ShardedKvRegion.");
            _ = BuildAsync(system, view?.Invoke(store) ?? store, collection);
        });
    }

    private static async Task BuildAsync<T>(ActorSystem system, IKvStore store, KvCollection<T> collection)
    {
        var (log, stop) = (Logging.GetLogger(system, typeof(KvCollectionHosting)), new CancellationTokenSource());
        _ = system.WhenTerminated.ContinueWith(_ => stop.Cancel(), TaskScheduler.Default);
        var (check, logged) = (new IndexCheck<T>(collection, store), new HashSet<string>());
        List<string>? sampled = null;
        while (!stop.IsCancellationRequested)
        {
            var pause = CheckInterval;
            try
            {
                sampled ??= await check.SampleAsync(stop.Token).ConfigureAwait(false);
                foreach (var warning in sampled.Concat(check.LocalTimes()).Where(logged.Add))
                {
                    log.Warning("{0}", warning);
                }

                await collection.BuildIndexesAsync(store, stop.Token).ConfigureAwait(false);
            }
            catch (Exception failure)
                when (failure is KvUnavailableException or KvOutcomeUnknownException or OperationCanceledException)
            {
                pause = TimeSpan.FromSeconds(1);
            }
            catch (Exception failure)
            {
                log.Error(failure, "Cannot build the indexes of '{0}': {1}", collection.Name, failure.Message);
            }

            await Task.Delay(pause, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
