using System.Globalization;
using ShardedKv.Cli.Files;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Keys;

/// <summary>Values that are too large for one request, between a file and the cluster, with progress on standard error.</summary>
internal static class LargeValue
{
    private const string Unit = "bytes";
    private const int CopyBytes = 256 * 1024;

    /// <summary>Sets a key: by one request, or in parts where the value is too large for one.</summary>
    /// <param name="write">With what else the write has; upload, timeout and progress are set here.</param>
    public static async Task<KvAnswer> PutAsync(KvClient client, Key key, BegunValue value, ObjectPut write, AskOptions with, CancellationToken cancellation)
    {
        if (value.Rest is not { } rest)
        {
            KvWrite whole = write.Condition is { } condition
                ? new CompareAndSet(key, condition, value.Bytes) { ExpiresAfter = write.ExpiresAfter }
                : new Put(key, value.Bytes) { ExpiresAfter = write.ExpiresAfter };
            return await client.AskAsync(whole with { Holding = write.Holding }, with, cancellation).ConfigureAwait(false);
        }

        // The key itself is written as it is for a small value, with the same idempotency key and session token.
        KvAnswer? answer = null;
        write = write with
        {
            Upload = with.IdempotencyKey ?? (value.File is { } file ? UploadOf(file) : null),
            Timeout = IStoreInternals.Of(client).Deadline,
            SendWrite = async last => (answer = await client.AskAsync(last, with, cancellation).ConfigureAwait(false)).Reply,
        };
        KvReply? reply = null;
        await ProgressView.ForConsole().RunAsync(MessageText.Line($"Storing {key}"), value.File?.Length ?? 0, Unit, async meter =>
            reply = await client.PutObjectAsync(key, new BegunStream(value.Bytes, rest), write with { Progress = new Stored(meter) }, cancellation).ConfigureAwait(false)).ConfigureAwait(false);

        // Without the problem document, a failed condition keeps the wording that earlier releases print for it.
        return answer! with { Reply = reply!, Problem = reply is ConditionFailed ? null : answer.Problem };
    }

    /// <param name="path">Written as <see cref="OutputFile"/> describes; null: standard output.</param>
    public static async Task GetAsync(KvClient client, Key key, Found found, string? path, CancellationToken cancellation)
    {
        await using var content = client.Store.Open(found.Value);
        if (path is null)
        {
            await CopyAsync(content, Output.BytesAsync, cancellation).ConfigureAwait(false);
            return;
        }

        try
        {
            await OutputFile.WriteAsync(path, FillAsync, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not ObjectException and (IOException or UnauthorizedAccessException))
        {
            throw new OutputException($"The value cannot be written to '{path}': {failure.Message}");
        }

        Task FillAsync(Stream file) => content.Length <= KvStoreObjects.PartBytes
            ? content.CopyToAsync(file, cancellation)
            : ProgressView.ForConsole().RunAsync(MessageText.Line($"Reading {key}"), content.Length, Unit, meter => CopyAsync(
                content,
                async bytes =>
                {
                    await file.WriteAsync(bytes, cancellation).ConfigureAwait(false);
                    meter.Add(bytes.Length);
                },
                cancellation));
    }

    public static ExitCode CodeOf(ObjectException broken) =>
        broken.Reply is OutcomeUnknown or { MaySendAgain: true } ? ExitCode.Unavailable : ExitCode.Refused;

    /// <summary>The same unchanged file for the same key is the same upload: run again, the command goes on where it broke off.</summary>
    public static string UploadOf(FileInfo file) => string.Create(
        CultureInfo.InvariantCulture, $"{file.FullName}\n{file.Length}\n{file.LastWriteTimeUtc.Ticks}");

    private static async Task CopyAsync(Stream content, Func<ReadOnlyMemory<byte>, Task> write, CancellationToken cancellation)
    {
        var buffer = new byte[CopyBytes];
        while (await content.ReadAsync(buffer, cancellation).ConfigureAwait(false) is > 0 and var read)
        {
            await write(buffer.AsMemory(0, read)).ConfigureAwait(false);
        }
    }

    /// <summary>Parts end in any order.</summary>
    private sealed class Stored(IMeter meter) : IProgress<long>
    {
        private readonly Lock _gate = new();
        private long _shown;

        public void Report(long value)
        {
            lock (_gate)
            {
                meter.Add(Math.Max(0, value - _shown));
                _shown = Math.Max(_shown, value);
            }
        }
    }
}
