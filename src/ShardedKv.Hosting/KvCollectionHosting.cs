using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Hosting;

/// <summary>Registers typed collections with Akka.Hosting.</summary>
public static class KvCollectionHosting
{
    /// <summary>An index can also become incomplete later, if it is dropped and a put adds it again.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(30);

    /// <summary>Builds the collection's new indexes in the background, and logs an error while it cannot. It also logs
    /// the warnings of <see cref="KvCollection{T}.CheckIndexesAsync"/>, and tells repairs the unique fields of the
    /// values that they are about to store.</summary>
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
            var (log, stop) = (Logging.GetLogger(system, typeof(KvCollectionHosting)), new CancellationTokenSource());
            _ = system.WhenTerminated.ContinueWith(_ => stop.Cancel(), TaskScheduler.Default);
            store = view?.Invoke(store) ?? store;
            _ = RepeatAsync(log, $"build the indexes of '{collection.Name}'", BuildAsync, stop.Token);
            _ = RepeatAsync(log, $"check the indexes of '{collection.Name}'", CheckAsync, stop.Token);
            if (collection.Indexes.Any(index => index.IsUnique))
            {
                _ = RepeatAsync(log, $"answer the repairs of '{collection.Name}'", AnswerAsync, stop.Token);
            }

            async Task<bool> AnswerAsync()
            {
                await new FieldRequests(collection.In(store).Current).AnswerAsync(collection, stop.Token)
                    .ConfigureAwait(false);
                return false;
            }

            async Task<bool> BuildAsync()
            {
                await collection.BuildIndexesAsync(store, new BuildLog(log, collection.Name), stop.Token)
                    .ConfigureAwait(false);
                await collection.IndexWanted.WaitAsync(CheckInterval, stop.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return false;
            }

            async Task<bool> CheckAsync()
            {
                var check = new IndexCheck<T>(collection, collection.In(store).Current);
                (await check.CheckAllAsync(isPaced: true, stop.Token).ConfigureAwait(false))
                    .ForEach(warning => log.Warning("{0}", warning));
                return true;
            }
        });
    }

    /// <param name="attempt">Returns whether it is done for good.</param>
    private static async Task RepeatAsync(
        ILoggingAdapter log, string what, Func<Task<bool>> attempt, CancellationToken stop)
    {
        CallSpans.EnterBackground();
        while (!stop.IsCancellationRequested)
        {
            var pause = TimeSpan.FromSeconds(1);
            try
            {
                if (await attempt().ConfigureAwait(false))
                {
                    return;
                }
            }
            catch (Exception failure)
                when (failure is KvUnavailableException or KvOutcomeUnknownException or OperationCanceledException
                    or WatchException { Reply: not Rejected })
            {
                // The store is starting or busy, so the next attempt comes soon.
            }
            catch (Exception failure)
            {
                log.Error(failure, "Cannot {0}: {1}", what, failure.Message);
                pause = CheckInterval;
            }

            await Task.Delay(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Logs how far a long build has come.</summary>
    private sealed class BuildLog(ILoggingAdapter log, string collection) : IProgress<long>
    {
        private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

        private readonly Stopwatch _sinceLine = Stopwatch.StartNew();

        public void Report(long value)
        {
            if (_sinceLine.Elapsed >= Interval)
            {
                log.Info("Building the indexes of '{0}': {1} values are done", collection, value);
                _sinceLine.Restart();
            }
        }
    }
}
