using System.Diagnostics;
using Akka.Event;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence.Projections;

/// <summary>Reports a call of a slice's handler that does not return. It has a task of its own, because the handler may
/// block its thread.</summary>
internal sealed class HangWatch : IAsyncDisposable
{
    private readonly CancellationTokenSource _end;
    private readonly Task _watching;
    private volatile Call? _call;

    public HangWatch(HeldSlice slice, ILoggingAdapter log)
    {
        _end = CancellationTokenSource.CreateLinkedTokenSource(slice.Stop);
        var rows = slice.Rows with { Store = slice.Rows.Store with { Cancellation = _end.Token } };
        _watching = WatchAsync(slice with { Rows = rows }, log);
    }

    public static EventName NameOf(IndexedEvent one) =>
        new() { PersistenceId = one.PersistenceId, SequenceNr = one.Numbered.SequenceNr, Offset = one.Offset };

    public static string Describe(EventName one) =>
        $"Event {one.SequenceNr} of '{one.PersistenceId}', at offset {one.Offset},";

    public void Begin(IndexedEvent handled) => _call = new(handled, Stopwatch.GetTimestamp());

    public void End() => _call = null;

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private async Task WatchAsync(HeldSlice slice, ILoggingAdapter log)
    {
        var patience = slice.Projection.HangsAfter;
        var key = slice.Rows.Keys.Note(NoteKind.Hang, slice.Number);

        // An earlier holder's note stays for a moment, so that it does not come and go while a handler hangs again.
        var isNoted = await slice.Rows.Store.GetAsync(key).ConfigureAwait(false) is not null;
        using var looks = new PeriodicTimer(TimeSpan.FromTicks(Math.Min(patience.Ticks / 2, TimeSpan.TicksPerSecond)));
        for (Call? reported = null; await looks.WaitForNextTickAsync(slice.Stop).ConfigureAwait(false);)
        {
            var call = _call;
            if (call is not null && call != reported && Stopwatch.GetElapsedTime(call.Began) >= patience)
            {
                var name = NameOf(call.Event);
                var error = $"{Describe(name)} has been in the handler for more than {patience.TotalSeconds} s.";
                log.Error("The projection '{0}' hangs. {1}", slice.Projection.Name, error);
                await slice.Notes.HangAsync(slice.Number, name, error).ConfigureAwait(false);
                (reported, isNoted) = (call, true);
            }
            else if (isNoted && (call is null || (reported is not null && call != reported)))
            {
                await slice.Notes.EndHangAsync(slice.Number).ConfigureAwait(false);
                (reported, isNoted) = (null, false);
            }
        }
    }

    private sealed record Call(IndexedEvent Event, long Began);
}
