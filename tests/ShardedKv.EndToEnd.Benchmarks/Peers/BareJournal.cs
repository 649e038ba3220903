using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Microsoft.Win32.SafeHandles;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The most that a replicated journal can reach on a machine. It appends events to a file in three processes,
/// and answers when its own file and one other are synced. It has no store, no reads and no elections.</summary>
internal sealed class BareJournal : AsyncWriteJournal
{
    public static readonly string Hocon = $$"""
        akka.persistence.journal.plugin = bare
        akka.persistence.snapshot-store.plugin = akka.persistence.no-snapshot-store
        bare.class = "{{typeof(BareJournal).AssemblyQualifiedName}}"
        """;

    private static readonly BlockingCollection<Write> Waiting = [];

    /// <summary>Starts the thread of the first process, which has the actors.</summary>
    public static async Task LeadAsync(string file, IEnumerable<int> ports)
    {
        var followers = await Task.WhenAll(ports.Select(ConnectAsync));
        new Thread(() => Lead(new Log(file), followers)) { IsBackground = true }.Start();
    }

    /// <summary>Starts the thread of one of the other processes. It answers each sync with the bytes that it has.
    /// </summary>
    public static void Follow(string file, int port) => new Thread(() =>
    {
        var (log, buffer) = (new Log(file), new byte[Log.PieceBytes]);
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        using var leader = listener.AcceptSocket();
        leader.NoDelay = true;
        while (leader.Receive(buffer) is > 0 and var length)
        {
            leader.Send(BitConverter.GetBytes(log.Append(buffer.AsSpan(0, length))));
        }
    })
    { IsBackground = true }.Start();

    public override Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) => Task.FromResult(0L);

    public override Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback) => Task.CompletedTask;

    protected override Task DeleteMessagesToAsync(
        string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    protected override Task<IImmutableList<Exception?>?> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var write = new Write(messages);
        Waiting.Add(write, CancellationToken.None);
        return write.Task;
    }

    [DllImport("libc", EntryPoint = "fdatasync")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int Sync(SafeFileHandle file);

    /// <summary>The socket is only ever used by blocking calls, which need no other thread.</summary>
    private static async Task<Socket> ConnectAsync(int port)
    {
        while (true)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await Task.Run(() => socket.Connect(IPAddress.Loopback, port));
                return socket;
            }
            catch (SocketException)
            {
                socket.Dispose();
                await Task.Delay(100);
            }
        }
    }

    private static void Lead(Log log, Socket[] followers)
    {
        var (round, answers, ready) = (new List<Write>(), new byte[1024 * sizeof(long)], new List<Socket>());
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (var first in Waiting.GetConsumingEnumerable())
        {
            for (var next = first; next is not null; next = Waiting.TryTake(out var more) ? more : null)
            {
                round.Add(next);
                next.WriteTo(writer);
            }

            var piece = bytes.GetBuffer().AsMemory(0, (int)bytes.Length);
            Array.ForEach(followers, follower => follower.Send(piece.Span));
            for (long needed = log.Append(piece.Span), best = 0; best < needed; ready.Clear())
            {
                ready.AddRange(followers);
                Socket.Select(ready, null, null, -1);
                best = ready.Max(follower => BitConverter.ToInt64(answers, follower.Receive(answers) - sizeof(long)));
            }

            round.ForEach(write => write.SetResult(null));
            round.Clear();
            bytes.SetLength(0);
        }
    }

    private sealed class Write(IEnumerable<AtomicWrite> messages)
        : TaskCompletionSource<IImmutableList<Exception?>?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public void WriteTo(BinaryWriter writer)
        {
            foreach (var stored in messages.SelectMany(one => (IEnumerable<IPersistentRepresentation>)one.Payload))
            {
                writer.Write(stored.PersistenceId);
                writer.Write(stored.SequenceNr);
                writer.Write(stored.WriterGuid);
                writer.Write((byte[])stored.Payload);
            }
        }
    }

    /// <summary>A file that is written over and over, so that no sync has to change its size.</summary>
    private sealed class Log
    {
        public const int PieceBytes = 1 << 20;

        private const int FileBytes = 64 << 20;

        private static readonly Meter Meter = new(nameof(BareJournal));

        private readonly SafeFileHandle _file;
        private long _appended;
        private long _syncs;

        public Log(string path)
        {
            File.WriteAllBytes(path, new byte[FileBytes + PieceBytes]);
            _file = File.OpenHandle(path, FileMode.Open, FileAccess.Write);
            RandomAccess.FlushToDisk(_file);
            Meter.CreateObservableCounter(StepCounts.SyncsName, () => Volatile.Read(ref _syncs));
        }

        /// <returns>All bytes that are synced now.</returns>
        public long Append(ReadOnlySpan<byte> bytes)
        {
            RandomAccess.Write(_file, bytes, _appended % FileBytes);
            _syncs += Sync(_file) == 0 ? 1 : throw new IOException("The bare journal cannot sync its file.");
            return _appended += bytes.Length;
        }
    }
}
