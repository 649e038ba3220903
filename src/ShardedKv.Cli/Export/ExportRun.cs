using System.Buffers;
using ShardedKv.Cli.Import;
using ShardedKv.Cli.Keys;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Export;

/// <param name="position">After the text. It is null within a large value, and at the end.</param>
internal delegate Task ExportWriter(ReadOnlyMemory<byte> text, ExportPosition? position);

/// <summary>Writes the keys of a range in their order, with two pages and one part of a value in memory.</summary>
internal sealed class ExportRun(KvClient client, IExportFormat format, ExportWriter write)
{
    /// <summary>Of a large value in one row, which then has 256 KiB of base64.</summary>
    public const int PartBytes = 192 * 1024;

    /// <summary>Text is written once this much has gathered.</summary>
    private const int GatheredBytesMax = 256 * 1024;

    private readonly ArrayBufferWriter<byte> _text = new();

    /// <returns>The position at the end.</returns>
    /// <exception cref="UsageException">The cluster did not give a page or a part.</exception>
    public async Task<ExportPosition> RunAsync(
        Scan scan, ExportPosition start, IMeter? meter, CancellationToken cancellation)
    {
        var (last, keys, bytes) = (start.LastKey is null ? (Key?)null : Key.Of(start.LastKey), start.Keys, start.Bytes);
        var shown = bytes;
        _text.Write(last is null ? format.Beginning : []);
        try
        {
            var rows = client.ScanAsync(scan with { After = last }, null, cancellation);
            await foreach (var row in rows.ConfigureAwait(false))
            {
                var head = ObjectHead.Of(row.Value);
                if (head is null)
                {
                    format.Write(_text, row, isFirst: keys == 0);
                }
                else
                {
                    await FlushAsync().ConfigureAwait(false);
                    await WriteLargeAsync(row, head.Length, keys == 0, meter, cancellation).ConfigureAwait(false);
                    shown += head.Length;
                }

                (last, keys) = (row.Key, keys + 1);
                bytes += row.Key.Span.Length + (head?.Length ?? row.Value.Length);
                if (head is not null || _text.WrittenCount >= GatheredBytesMax)
                {
                    await FlushAsync().ConfigureAwait(false);
                }
            }
        }
        catch (ScanException stopped)
        {
            await FlushAsync().ConfigureAwait(false);
            throw new UsageException(ManyKeys.Words(stopped.Reply), StoreVerb.Code(stopped.Reply));
        }

        var end = await FlushAsync().ConfigureAwait(false);
        await write(format.End.ToArray(), null).ConfigureAwait(false);
        return end;

        async Task<ExportPosition> FlushAsync()
        {
            var position = new ExportPosition(last?.Memory.ToArray(), keys, bytes);
            await WriteAsync(position).ConfigureAwait(false);
            meter?.Add(bytes - shown);
            shown = bytes;
            return position;
        }
    }

    private async Task WriteLargeAsync(
        ScannedRow row, long whole, bool isFirst, IMeter? meter, CancellationToken cancellation)
    {
        try
        {
            await using var content = client.Store.Open(row.Value);
            var buffer = new byte[PartBytes];
            for (var offset = 0L; offset < whole; offset += PartBytes)
            {
                var part = buffer.AsMemory(0, (int)Math.Min(PartBytes, whole - offset));
                await content.ReadExactlyAsync(part, cancellation).ConfigureAwait(false);
                format.WritePart(_text, row with { Value = part }, offset, whole, isFirst && offset == 0);
                await WriteAsync(null).ConfigureAwait(false);
                meter?.Add(part.Length);
            }
        }
        catch (ObjectException broken)
        {
            throw new UsageException(
                $"The value of {InputRecord.Quote(row.Key.Span)} cannot be read: {broken.Message}",
                LargeValue.CodeOf(broken));
        }
    }

    private async Task WriteAsync(ExportPosition? position)
    {
        await write(_text.WrittenMemory, position).ConfigureAwait(false);
        _text.ResetWrittenCount();
    }
}
