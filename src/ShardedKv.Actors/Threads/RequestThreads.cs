using Akka.Actor;
using Akka.Dispatch;

namespace ShardedKv.Actors.Threads;

/// <summary>
/// Actors on the way of a request take turns on one thread: what the socket brought, or an asker's thread, goes on with the region, then with the link or the replica that the region wrote to,
/// until nothing is left to do. Each would otherwise wake a thread of its own, which takes longer than what it does.
/// </summary>
/// <remarks>They stay actors: one thread at a time, messages in order. An actor that is written to while it runs elsewhere takes the message there. Actors on these threads must never wait.</remarks>
internal static class RequestThreads
{
    public const string Dispatcher = "sharded-kv.request-dispatcher";

    /// <summary>Turns that a thread takes in a row; then others of the pool go on, so that nobody's thread is kept by a busy node.</summary>
    private const int TurnsMax = 32;

    /// <summary>Nor does it go on after callers have taken so long, so that a heartbeat does not wait behind large responses.</summary>
    private const long StretchMillisecondsMax = 10;

    [ThreadStatic]
    private static bool _runsOnlyActors;

    [ThreadStatic]
    private static bool _isInLongTurn;

    // Null: whoever is written to from this thread runs on another.
    [ThreadStatic]
    private static Queue<IRunnable>? _turns;

    [ThreadStatic]
    private static Queue<IRunnable>? _kept;

    public static Props OnRequestThreads(this Props props) => props.WithDispatcher(Dispatcher);

    /// <summary>Until it is disposed, actors on these threads that are written to here wait for it; then they run here.</summary>
    public static Stretch Begin()
    {
        if (_turns is not null)
        {
            return default;
        }

        _turns = _kept ??= new Queue<IRunnable>();
        return new Stretch(_turns);
    }

    /// <summary>Like <see cref="Begin"/>, for a caller that is about to block. If it is itself one of this thread's
    /// turns, as an application's middleware can be, the turns behind it go to other threads.</summary>
    public static Stretch BeginBeforeBlocking()
    {
        while (_turns is { } turns && turns.TryDequeue(out var turn))
        {
            RunLater(turn);
        }

        _turns = null;
        return Begin();
    }

    /// <summary>Runs it on this thread after the rest, or on the pool.</summary>
    public static void Run(IRunnable turn)
    {
        if (_turns is { } turns && !(_runsOnlyActors && turn is ICallerTurn))
        {
            turns.Enqueue(_isInLongTurn ? Watched(turn) : turn);
        }
        else
        {
            RunLater(turn);
        }
    }

    /// <summary>Runs it behind the turns that wait for this thread, or at once if there are none. It never waits
    /// for a caller, whose code may take long.</summary>
    public static void RunAfterOthers(IRunnable turn)
    {
        if (_turns is { Count: > 0 } turns && !turns.Any(static waiting => waiting is ICallerTurn))
        {
            Run(turn);
        }
        else
        {
            turn.Run();
        }
    }

    /// <summary>Runs it behind what waits in the pool, unless that takes too long.</summary>
    public static void RunLater(IRunnable turn)
    {
        var pooled = turn is ICallerTurn ? new PooledTurn(turn) : Watched(turn);
        ThreadPool.UnsafeQueueUserWorkItem(pooled, preferLocal: false);
    }

    /// <summary>For an actor whose message can take long. Until the result is disposed, the
    /// <see cref="ReserveThread"/> takes over the actors that wait for this thread when they have waited too long.
    /// </summary>
    public static LongTurn BeginLongTurn()
    {
        for (var left = _turns?.Count ?? 0; left > 0; left--)
        {
            _turns!.Enqueue(Watched(_turns.Dequeue()));
        }

        _isInLongTurn = true;
        return default;
    }

    /// <summary>From now on this thread leaves every <see cref="ICallerTurn"/> to the pool.</summary>
    public static void RunOnlyActorsHere() => _runsOnlyActors = true;

    private static IRunnable Watched(IRunnable turn)
    {
        if (turn is ICallerTurn or PooledTurn)
        {
            return turn;
        }

        var pooled = new PooledTurn(turn);
        ReserveThread.Watch(pooled);
        return pooled;
    }

    internal readonly ref struct LongTurn
    {
#pragma warning disable CA1822 // A using statement needs an instance method.
        public void Dispose() => _isInLongTurn = false;
#pragma warning restore CA1822
    }

    /// <param name="turns">Null: within another one, which takes them.</param>
    internal readonly ref struct Stretch(Queue<IRunnable>? turns)
    {
        public void Dispose()
        {
            if (turns is null)
            {
                return;
            }

            try
            {
                var end = Environment.TickCount64 + StretchMillisecondsMax;
                for (var count = 0; count < TurnsMax && turns.TryDequeue(out var turn); count++)
                {
                    turn.Run();
                    if ((turn is ICallerTurn || _runsOnlyActors) && Environment.TickCount64 > end)
                    {
                        break;
                    }
                }
            }
            finally
            {
                _turns = null;
                while (turns.TryDequeue(out var turn))
                {
                    Run(turn);
                }
            }
        }
    }
}
