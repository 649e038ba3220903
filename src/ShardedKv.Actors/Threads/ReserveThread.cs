using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace ShardedKv.Actors.Threads;

/// <summary>Keeps Raft and requests going while the thread pool is backed up, by a flood of clients or by the
/// application.</summary>
/// <remarks>
/// Ticks and actors' turns go through the pool, which is fastest. But a leader whose heartbeats wait there behind a
/// thousand requests is voted out. So threads of the process's own look on, take the turns that have waited too long,
/// and tick the actors whose timers are late. They also tick the idle actors, because a thread of the pool would spin
/// after each tick. They run while the process has a node or a client node.
/// </remarks>
internal static class ReserveThread
{
    private const int LookMilliseconds = 20;

    /// <summary>The time between looks once nothing has waited for <see cref="QuietMilliseconds"/>. On an idle node,
    /// the looks would otherwise be a large part of the work.</summary>
    private const int QuietLookMilliseconds = 50;

    /// <summary>The same while all actors are idle. Their beats usually come sooner.</summary>
    private const int IdleLookMilliseconds = 200;

    private const int QuietMilliseconds = 1_000;

    /// <summary>One of them may be kept by a long turn of the region.</summary>
    private const int Threads = 2;

    private static readonly Lock Gate = new();

    /// <summary>Held by the thread that looks for work. The other one takes over when it has found some.</summary>
    private static readonly Lock Lookout = new();

    /// <summary>The looking thread sleeps on this monitor, which also guards <see cref="_nextLook"/>.</summary>
    private static readonly object Alarm = new();

    private static readonly ConcurrentQueue<PooledTurn> Turns = new();
    private static ImmutableList<BackupTicks> _ticks = [];
    private static volatile int _running;
    private static bool _hasFoundWork;
    private static long _alertUntil;
    private static long _nextLook;

    public static bool IsRunning => _running > 0;

    /// <param name="time">As <see cref="BackupTicks.Now"/> counts.</param>
    public static void LookBy(long time)
    {
        lock (Alarm)
        {
            if (time < _nextLook)
            {
                Monitor.Pulse(Alarm);
            }
        }
    }

    /// <summary>The turn has been queued for another thread.</summary>
    public static void Watch(PooledTurn turn)
    {
        if (IsRunning)
        {
            Turns.Enqueue(turn);
        }
    }

    public static void Add(BackupTicks ticks)
    {
        lock (Gate)
        {
            _ticks = _ticks.Add(ticks);
            try
            {
                for (; _running < Threads; _running++)
                {
                    new Thread(Run) { IsBackground = true, Name = "sharded-kv.reserve" }.UnsafeStart();
                }
            }
            catch (Exception shortage) when (shortage is OutOfMemoryException or ThreadStartException)
            {
                // A region or a link that failed to start would stay stopped. The next actor that starts tries again.
            }
        }
    }

    public static void Remove(BackupTicks ticks)
    {
        lock (Gate)
        {
            _ticks = _ticks.Remove(ticks);
        }
    }

    private static void Run()
    {
        RequestThreads.RunOnlyActorsHere();
        while (!TryEnd())
        {
            try
            {
                if (SleepAndFindWork())
                {
                    Look(Volatile.Read(ref _ticks));
                }
            }
            catch (OutOfMemoryException)
            {
                // The pool and the timers still do the same work, and the next look may succeed.
            }
        }
    }

    private static bool TryEnd()
    {
        lock (Gate)
        {
            if (!_ticks.IsEmpty)
            {
                return false;
            }

            _running--;
            Turns.Clear();
            return true;
        }
    }

    /// <returns>Whether anything waits for the pool.</returns>
    private static bool SleepAndFindWork()
    {
        // The actors take their beats when the other thread has become the lookout.
        using var stretch = RequestThreads.Begin();
        lock (Lookout)
        {
            while (!Volatile.Read(ref _ticks).IsEmpty)
            {
                Sleep();
                var (now, hasTicked) = (BackupTicks.Now, false);
                var hasFoundWork = HasWaitingTurn() || ThreadPool.PendingWorkItemCount > 0;

                // Even on an idle node, a look sometimes comes just before the pool takes its work.
                _alertUntil = hasFoundWork && _hasFoundWork ? now + QuietMilliseconds : _alertUntil;
                _hasFoundWork = hasFoundWork;
                foreach (var actor in Volatile.Read(ref _ticks))
                {
                    hasTicked |= actor.BeatIfDue(now);
                }

                if (hasFoundWork || hasTicked)
                {
                    return hasFoundWork;
                }
            }

            return false;
        }
    }

    private static void Sleep()
    {
        lock (Alarm)
        {
            var now = BackupTicks.Now;
            _nextLook = now + (_hasFoundWork || now < _alertUntil ? LookMilliseconds : IdleLookMilliseconds);
            foreach (var actor in Volatile.Read(ref _ticks))
            {
                _nextLook = Math.Min(_nextLook, actor.NextLook(now, QuietLookMilliseconds));
            }

            Monitor.Wait(Alarm, (int)Math.Max(_nextLook - now, 0));
        }
    }

    /// <summary>Forgets the first turns, as far as other threads have taken them.</summary>
    private static bool HasWaitingTurn()
    {
        while (Turns.TryPeek(out var first) && first.IsTaken && Turns.TryDequeue(out var turn))
        {
            if (!turn.IsTaken)
            {
                // The other reserve thread has removed the first one meanwhile.
                Turns.Enqueue(turn);
            }
        }

        return !Turns.IsEmpty;
    }

    private static void Look(ImmutableList<BackupTicks> ticks)
    {
        if (ThreadPool.PendingWorkItemCount > 0)
        {
            using var stretch = RequestThreads.Begin();
            ticks.ForEach(static actor => actor.TickIfLate(BackupTicks.Now));
        }

        var now = Environment.TickCount64;
        while (Turns.TryPeek(out var first) && (first.IsTaken || now - first.QueuedAt >= LookMilliseconds)
            && Turns.TryDequeue(out var turn))
        {
            turn.Run();
        }
    }
}
