using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;

namespace ShardedKv.Actors.Typed;

/// <summary>Runs one watch for one actor.</summary>
internal sealed class Subscription : IDisposable
{
    /// <summary>A mailbox has no limit of its own, so a slow actor would fill the process's memory with changes.
    /// </summary>
    internal const int MailboxMessagesMax = 1000;

    private const int MailboxBytesMax = 16 * 1024 * 1024;

    private static readonly TimeSpan MailboxPause = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _ends = new();
    private readonly IActorRef _subscriber;

    /// <summary>The sizes of the last changes that were sent, as far as they may still be in the mailbox.</summary>
    private readonly Queue<int> _sent = [];

    private long _sentBytes;

    public Subscription(KvStore store, string prefix, IActorRef subscriber)
    {
        _subscriber = subscriber;
        _ = Task.Run(() => Task.WhenAll(EndWithSubscriberAsync(), RunAsync(store, prefix)));
    }

    public void Dispose() => _ends.Cancel();

    private async Task EndWithSubscriberAsync()
    {
        await ((Task)_subscriber.WatchAsync(_ends.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Dispose();
    }

    private async Task RunAsync(KvStore store, string prefix)
    {
        try
        {
            var changes = await KvWatches.ThroughOutagesAsync(() => store.WatchAsync(prefix, _ends.Token), _ends.Token)
                .ConfigureAwait(false);
            await TellAsync(new KvSubscribed(prefix), 0).ConfigureAwait(false);
            await foreach (var change in changes.ConfigureAwait(false))
            {
                await TellAsync(change, change.Bytes).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            if (!_ends.IsCancellationRequested)
            {
                _subscriber.Tell(new KvSubscriptionFailed(prefix, failure), ActorRefs.NoSender);
                Dispose();
            }
        }
    }

    private async ValueTask TellAsync(object message, int bytes)
    {
        while (IsMailboxFull())
        {
            await Task.Delay(MailboxPause, _ends.Token).ConfigureAwait(false);
        }

        _ends.Token.ThrowIfCancellationRequested();
        _subscriber.Tell(message, ActorRefs.NoSender);
        _sent.Enqueue(bytes);
        _sentBytes += bytes;
    }

    private bool IsMailboxFull()
    {
        var waiting = LocalActors.MessagesWaitingFor(_subscriber);
        while (_sent.Count > waiting)
        {
            _sentBytes -= _sent.Dequeue();
        }

        return waiting >= MailboxMessagesMax || _sentBytes >= MailboxBytesMax;
    }
}
