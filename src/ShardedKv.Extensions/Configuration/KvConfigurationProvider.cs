using Microsoft.Extensions.Configuration;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Extensions.Configuration;

/// <summary>Reads all settings again whenever one of them changes, until it is disposed.</summary>
internal sealed class KvConfigurationProvider(KvConfigurationSource source) : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan OptionalWaitMax = TimeSpan.FromSeconds(1);
    private static readonly RetryPolicy Reloads = RetryPolicy.Restart with { PauseMin = TimeSpan.FromSeconds(1) };

    private readonly CancellationTokenSource _disposed = new();
    private int _hasStarted;

    /// <summary>Later calls have nothing to do, because the settings are kept current.</summary>
    public override void Load()
    {
        if (Interlocked.Exchange(ref _hasStarted, 1) == 1)
        {
            return;
        }

        try
        {
            Replace(BlockingCall.Run(ReadFirstAsync));
        }
        catch (Exception failure) when (source.IsOptional)
        {
            if (failure is not OperationCanceledException)
            {
                Report(failure);
            }
        }

        _ = Task.Run(() => RunAsync(_disposed.Token));
    }

    public void Dispose() => _disposed.Cancel();

    private async Task<Dictionary<string, string?>> ReadFirstAsync()
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(_disposed.Token);
        using var timer = source.IsOptional ? BlockingCall.CancelAfter(patience, OptionalWaitMax) : null;
        var reading = StoredSettings.ReadAsync(source.Store, patience.Token);
        return await reading.WaitAsync(patience.Token).ConfigureAwait(false);
    }

    private async Task RunAsync(CancellationToken cancellation)
    {
        CallSpans.EnterBackground();
        var retries = new RetryLoop(Reloads);
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                await FollowAsync(cancellation).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                if (!cancellation.IsCancellationRequested)
                {
                    Report(failure);
                }

                await retries.PauseAsync(null, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>The settings are read again once the watch has started, so no change is missed.</summary>
    private async Task FollowAsync(CancellationToken cancellation)
    {
        var watch = new Watch(KeyRange.All);
        while (true)
        {
            var news = (Watched)await source.Store.SendAsync(watch, cancellation).ConfigureAwait(false);
            if (watch.From is null || !news.Changes.IsEmpty)
            {
                Replace(await StoredSettings.ReadAsync(source.Store, cancellation).ConfigureAwait(false));
            }

            watch = watch with { From = news.Next };
        }
    }

    private void Replace(Dictionary<string, string?> settings)
    {
        var isSame = settings.Count == Data.Count
            && settings.All(setting => Data.TryGetValue(setting.Key, out var old) && old == setting.Value);
        Data = settings;
        if (!isSame)
        {
            OnReload();
        }
    }

    private void Report(Exception failure)
    {
        try
        {
            source.OnError?.Invoke(failure);
        }
        catch (Exception)
        {
            // Nobody is left to tell, and a failing handler must not end the reloads.
        }
    }
}
