using System.Text;
using System.Text.Json;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;
using ShardedKv.Node.Data;

namespace ShardedKv.Cli.Persistence;

/// <summary>Copies an export from a node to a file, shows its progress, and checks that it is whole.</summary>
/// <param name="file">Null for standard output.</param>
internal sealed class ExportCopy(Stream? file)
{
    private const int ChunkCharacters = 64 << 10;

    private readonly StringBuilder _chunk = new();

    private bool IsShown => file is null && !Console.IsOutputRedirected;

    /// <returns>The number of its events, snapshots or values.</returns>
    public async Task<long> RunAsync(Stream response, CancellationToken cancellation)
    {
        using var lines = new StreamReader(response, Encoding.UTF8, false, ChunkCharacters);
        var (line, records) = (await NextAsync().ConfigureAwait(false), -1L);
        var total = ContractJson.TryRead(
            Encoding.UTF8.GetBytes(line), ExportJson.Default.ExportLine, header => header)?.Count;

        // On a terminal, a bar would be drawn over the lines.
        await (IsShown
            ? CopyAsync(null)
            : ProgressView.ForConsole().RunAsync("Exporting", total ?? 0, "records", CopyAsync))
            .ConfigureAwait(false);
        return records;

        async Task CopyAsync(IMeter? meter)
        {
            var last = JsonSerializer.Serialize(ExportLine.Last, ExportJson.Default.ExportLine);
            for (; line != last; line = await NextAsync().ConfigureAwait(false))
            {
                // The header is no record.
                records++;
                meter?.Add(records > 0 ? 1 : 0);
                await (_chunk.Append(line).Append('\n').Length >= ChunkCharacters
                    ? FlushAsync(cancellation)
                    : Task.CompletedTask)
                    .ConfigureAwait(false);
            }

            meter?.Total(records);
            _chunk.Append(last).Append('\n');
            await FlushAsync(cancellation).ConfigureAwait(false);
        }

        async Task<string> NextAsync() => await lines.ReadLineAsync(cancellation).ConfigureAwait(false) switch
        {
            null => throw new IOException("the export ended early"),
            var text when text.StartsWith("{\"problem\":", StringComparison.Ordinal) => throw RepairClient.FailureOf(
                ContractJson.TryRead(
                    Encoding.UTF8.GetBytes(text), ContractJson.Types.RepairDocument, read => read.Problem)
                    ?? throw new IOException("the export ended early")),
            var text => text,
        };
    }

    private async Task FlushAsync(CancellationToken cancellation)
    {
        var text = _chunk.ToString();
        _chunk.Clear();
        try
        {
            await (IsShown ? Output.TextAsync(text)
                : file?.WriteAsync(Encoding.UTF8.GetBytes(text), cancellation).AsTask()
                    ?? Output.BytesAsync(Encoding.UTF8.GetBytes(text)))
                .ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            // The caller would take this for a failure of the connection.
            throw new OutputException($"The export cannot be written: {failure.Message}");
        }

        if (file is null && Output.HasNoReader)
        {
            throw new UsageException("The export is incomplete, because its reader closed the pipe.", ExitCode.Output);
        }
    }
}
