using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using ShardedKv.Cli.Keys;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Cli.Import;

/// <summary>Writes the rows of one input to the cluster, so that the last row of a key wins.</summary>
/// <remarks>A resumed run does not reuse idempotency keys. It sets all rows after its position again, in order, which
/// gives the same values however long ago the first run was.</remarks>
/// <param name="upload">Names the input for uploads that can be resumed; null if it has no name.</param>
/// <param name="reached">Is told each position up to which all rows are set.</param>
internal sealed class ImportRun(KvClient client, RowQueue rows, string? upload, Action<ImportPosition> reached)
{
    private ImportPosition _position;

    /// <summary>The keys up to the position, with those of an earlier run.</summary>
    public long Keys { get; private set; }

    /// <summary>Of those keys and their values.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether this run has sent anything to the cluster.</summary>
    public bool HasSent { get; private set; }

    /// <summary>Passes over the rows that an earlier run has set.</summary>
    /// <exception cref="UsageException">That run had other rows.</exception>
    public async Task SkipAsync(ImportPosition earlier, CancellationToken cancellation)
    {
        var isWhole = true;
        while (_position.Rows < earlier.Rows && await rows.TakeAsync(cancellation).ConfigureAwait(false) is { } row)
        {
            Count(row);
            isWhole = row.EndsValue;
        }

        if (_position != earlier || !isWhole)
        {
            throw new UsageException(
                $"The first {earlier.Rows} rows are not those that the interrupted run imported, so nothing was "
                + "written. Give it the same input, or import all of it without resuming.",
                ExitCode.Refused);
        }
    }

    /// <exception cref="UsageException">A row is wrong, or the cluster has not confirmed it.</exception>
    public async Task RunAsync(IMeter meter, CancellationToken cancellation)
    {
        while (await rows.PeekAsync(cancellation).ConfigureAwait(false) is { } next)
        {
            await (next.IsLarge ? UploadAsync(next, meter, cancellation) : PutAsync(meter, cancellation))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Sets the rows up to the next large value.</summary>
    private async Task PutAsync(IMeter meter, CancellationToken cancellation)
    {
        // It has no more than the chunks that are under way or read ahead.
        var unanswered = new ConcurrentQueue<ImportRow>();
        var chunks = PutChunks.SendAsync(
            ended => SmallAsync(unanswered, ended), PutChunks.UnderWayMax, SendAsync, cancellation);
        await foreach (var (puts, answer) in chunks.ConfigureAwait(false))
        {
            var before = Bytes;
            try
            {
                for (var place = 0; place < puts.Length && unanswered.TryDequeue(out var row); place++)
                {
                    Count(answer.Reply switch
                    {
                        ManyAnswered many when StoreVerb.IsDone(many.Replies[place]) => row,
                        ManyAnswered many => throw Failed(row, many.Replies[place]),
                        _ => throw ChunkFailed(row, puts.Length, answer),
                    });
                }
            }
            finally
            {
                reached(_position);
            }

            meter.Add(Bytes - before);
        }
    }

    private Task<KvAnswer> SendAsync(Put[] puts, CancellationToken cancellation)
    {
        HasSent = true;
        return client.AskAsync(new PutMany([.. puts]), null, cancellation);
    }

    private async IAsyncEnumerable<Put> SmallAsync(
        ConcurrentQueue<ImportRow> unanswered, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (await rows.PeekAsync(cancellation).ConfigureAwait(false) is { IsLarge: false } row)
        {
            rows.Drop();
            unanswered.Enqueue(row);
            yield return row.Put;
        }
    }

    private async Task UploadAsync(ImportRow first, IMeter meter, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        HasSent = true;
        var content = new Pipe();
        var feeding = FeedAsync(content.Writer, meter, ended.Token);
        var with = new ObjectPut
        {
            Upload = upload is null ? null : $"{upload}\n{_position.Rows}",
            ExpiresAfter = first.Put.ExpiresAfter,
            Timeout = IStoreInternals.Of(client).Deadline,
        };
        try
        {
            var reply = await client.PutObjectAsync(first.Put.Key, content.Reader.AsStream(), with, cancellation)
                .ConfigureAwait(false);
            if (!StoreVerb.IsDone(reply))
            {
                throw Failed(first, reply);
            }

            var (position, bytes) = await feeding.ConfigureAwait(false);
            (_position, Keys, Bytes) = (position, Keys + 1, Bytes + bytes);
            reached(_position);
        }
        catch (ObjectException broken)
        {
            throw new UsageException($"{first.Place}: {broken.Message}", LargeValue.CodeOf(broken));
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await ((Task)feeding).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Passes on the parts of one value. A wrong row fails the pipe's reader, so the key stays as it was.
    /// </summary>
    private async Task<(ImportPosition Position, long Bytes)> FeedAsync(
        PipeWriter content, IMeter meter, CancellationToken cancellation)
    {
        var (position, bytes) = (_position, 0L);
        try
        {
            ImportRow row;
            do
            {
                row = (await rows.TakeAsync(cancellation).ConfigureAwait(false))!;
                await content.WriteAsync(row.Put.Value, cancellation).ConfigureAwait(false);
                (position, bytes) = (position.After(row), bytes + row.Bytes);
                meter.Add(row.Bytes);
            }
            while (!row.EndsValue);
        }
        catch (Exception failure)
        {
            await content.CompleteAsync(failure).ConfigureAwait(false);
            throw;
        }

        await content.CompleteAsync().ConfigureAwait(false);
        return (position, bytes);
    }

    private void Count(ImportRow row) =>
        (_position, Keys, Bytes) = (_position.After(row), Keys + (row.EndsValue ? 1 : 0), Bytes + row.Bytes);

    private static UsageException Failed(ImportRow row, KvReply reply) =>
        new($"{row.Place}: {ManyKeys.Words(reply).TrimEnd('.')}.", StoreVerb.Code(reply));

    private static UsageException ChunkFailed(ImportRow first, int count, KvAnswer answer) => new(
        $"{first.Place}{(count > 1 ? $", or one of the {count - 1} rows after it" : "")}: "
        + $"{(answer.Problem?.ToString() ?? ManyKeys.Words(answer.Reply)).TrimEnd('.')}.",
        StoreVerb.Code(answer.Reply));
}
