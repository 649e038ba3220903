using Akka.Configuration;
using Akka.Dispatch;

namespace ShardedKv.Actors.Threads;

/// <summary>The executor of a dispatcher with a fixed number of threads. They sleep while there is nothing to do; those of Akka's fork-join executor look for work first, which costs a busy node
/// a fifth of its processor time.</summary>
/// <remarks>Setting: <c>thread-count</c>, at least 1.</remarks>
internal sealed class DiskExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) =>
        new Service(id, Math.Max(1, Config.GetInt("thread-count")), thread => thread.Start());

    /// <remarks>Akka creates it when a node starts, which can be during a shortage that lets no thread start. Its
    /// constructor must not throw then, or the dispatcher would hang for good.</remarks>
    internal sealed class Service : ExecutorService
    {
        private static readonly TimeSpan StartRetryPause = TimeSpan.FromMilliseconds(250);

        private readonly Queue<IRunnable> _work = [];
        private readonly Action<Thread> _start;
        private bool _isOver;
        private int _sleeping;
        private bool _isOneWaking;

        public Service(string id, int threads, Action<Thread> start)
            : base(id)
        {
            _start = start;
            _ = StartAsync(threads);
        }

        public override void Execute(IRunnable run)
        {
            lock (_work)
            {
                if (_isOver)
                {
                    throw new RejectedExecutionException("The threads of this dispatcher have stopped.");
                }

                _work.Enqueue(run);
                WakeOne();
            }
        }

        /// <summary>What was taken is done first.</summary>
        public override void Shutdown()
        {
            lock (_work)
            {
                _isOver = true;
                Monitor.PulseAll(_work);
            }
        }

        private async Task StartAsync(int threads)
        {
            while (threads > 0 && HasUse())
            {
                try
                {
                    _start(new Thread(Work) { IsBackground = true, Name = Id });
                    threads--;
                }
                catch (OutOfMemoryException)
                {
                    await Task.Delay(StartRetryPause).ConfigureAwait(false);
                }
            }
        }

        private bool HasUse()
        {
            lock (_work)
            {
                return !_isOver || _work.Count > 0;
            }
        }

        private void Work()
        {
            while (Next() is { } run)
            {
                run.Run();
            }
        }

        private IRunnable? Next()
        {
            lock (_work)
            {
                IRunnable? run;
                while (!_work.TryDequeue(out run) && !_isOver)
                {
                    // Unlike a semaphore it does not spin before it sleeps.
                    _sleeping++;
                    Monitor.Wait(_work);
                    (_sleeping, _isOneWaking) = (_sleeping - 1, false);
                }

                if (_work.Count > 0)
                {
                    WakeOne();
                }

                return run;
            }
        }

        /// <summary>One thread is woken at a time, and it wakes the next if work is left. On a busy machine the
        /// threads that are running have often done the work by then, which saves most of the switches.</summary>
        private void WakeOne()
        {
            if (_sleeping > 0 && !_isOneWaking)
            {
                _isOneWaking = true;
                Monitor.Pulse(_work);
            }
        }
    }
}
