using System.IO.Pipelines;
using System.Security.Cryptography;
using System.Text;
using ShardedKv.Storage.Files;

namespace ShardedKv.Node.Data;

/// <summary>An export that is read to its end before anything is done with it, and can then be read again. So an import
/// can check all of it before its first write.</summary>
/// <param name="source">It stands at the header.</param>
/// <param name="name">Begins a sentence, such as "The export".</param>
internal sealed class StagedExport(DataCall call, IAsyncEnumerator<ExportLine> source, string name) : IAsyncDisposable
{
    private const long BytesMax = 64L << 30;

    /// <summary>A shorter export needs no temporary file.</summary>
    private const int InMemoryBytesMax = 1 << 20;

    /// <summary>Each takes about 40 bytes of memory.</summary>
    private const int UnorderedMax = 5_000_000;

    /// <summary>The number of the last record of each ID that has come out of order. Only such an ID can be a repeated
    /// one, so an export that nobody has edited needs no memory.</summary>
    private readonly Dictionary<UInt128, long> _unordered = [];

    private Stream? _copy;

    public ExportLine Header { get; } = source.Current;

    public string Name => name;

    /// <summary>The records after the header. Of the values with the same ID, only the last one is among them.
    /// </summary>
    /// <param name="passed">Is told the ID of each value that a later one replaces.</param>
    public async IAsyncEnumerable<ExportLine> RecordsAsync(Action<string>? passed = null)
    {
        var number = 0L;
        _copy!.Position = 0;
        var text = PipeReader.Create(_copy, new(leaveOpen: true));
        await foreach (var line in ExportFile.ReadAsync(text, call.ReserveAsync, call.Cancellation).Skip(1)
            .ConfigureAwait(false))
        {
            number++;
            if (_unordered.Count == 0 || line.Value is not { } value
                || _unordered.GetValueOrDefault(FingerprintOf(value.Id)) <= number)
            {
                yield return line;
            }
            else
            {
                passed?.Invoke(value.Id);
            }
        }
    }

    /// <summary>Call it once the caller's rights on what the header names have been checked.</summary>
    public async Task StageAsync()
    {
        call.BeginStep("reading", Header.Count, countsWrites: false);
        _copy = new MemoryStream();
        await foreach (var text in ExportFile.WriteAsync(LinesAsync()).ConfigureAwait(false))
        {
            try
            {
                if (_copy is MemoryStream held && held.Length + text.Length > InMemoryBytesMax)
                {
                    held.WriteTo(_copy = PrivateFiles.Temporary());
                }

                await _copy.WriteAsync(text, call.Cancellation).ConfigureAwait(false);
                await _copy.FlushAsync(call.Cancellation).ConfigureAwait(false);
                _ = _copy.Position <= BytesMax ? 0 : throw new IOException($"It has more than {BytesMax >> 30} GiB.");
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw DataCall.Refused(
                    "The node cannot keep a copy of the export in its temporary folder, so nothing was changed. "
                    + failure.Message);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        // A file on a full disk fails again when it is closed.
        await (_copy?.DisposeAsync().AsTask() ?? Task.CompletedTask)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static UInt128 FingerprintOf(string id) => BitConverter.ToUInt128(SHA256.HashData(Encoding.UTF8.GetBytes(id)));

    private async IAsyncEnumerable<ExportLine> LinesAsync()
    {
        yield return Header;
        var (number, highest) = (0L, "");
        while (await source.MoveNextAsync().ConfigureAwait(false) && source.Current.End != true)
        {
            number++;
            call.Advance(1);
            var id = source.Current.Value?.Id;
            if (string.CompareOrdinal(id, highest) > 0)
            {
                highest = id!;
            }
            else if (id is not null)
            {
                await NoteAsync(id, number).ConfigureAwait(false);
            }

            yield return source.Current;
        }

        yield return ExportLine.Last;
    }

    /// <summary>What comes from a backup is in no order, but it has no count and no repeated ID either.</summary>
    private ValueTask NoteAsync(string id, long number)
    {
        if (_unordered.Count < UnorderedMax)
        {
            _unordered[FingerprintOf(id)] = number;
        }
        else if (Header.Count is not null)
        {
            throw DataCall.Refused($"More than {UnorderedMax:n0} values are out of order. Sort them by their IDs.");
        }

        return call.ReserveAsync(10L * _unordered.Count);
    }
}
