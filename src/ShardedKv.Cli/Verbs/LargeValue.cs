using System.Globalization;
using ShardedKv.Cli.Progress;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Verbs;

/// <summary>Values that are too large for one request, between a file and the cluster, with progress on standard error.</summary>
internal static class LargeValue
{
    private const string Unit = "bytes";
    private const int CopyBytes = 256 * 1024;

    /// <summary>The same unchanged file for the same key is the same upload: run again, the command goes on where it broke off.</summary>
    public static string UploadOf(FileInfo file) => string.Create(CultureInfo.InvariantCulture, $"{file.FullName}\n{file.Length}\n{file.LastWriteTimeUtc.Ticks}");

    /// <param name="begun">What was read of the content already.</param>
    /// <param name="with">Its progress is set here.</param>
    public static async Task<KvAnswer> PutAsync(KvClient client, Key key, ReadOnlyMemory<byte> begun, Stream rest, long? length, ObjectPut with, CancellationToken cancellation)
    {
        KvReply? reply = null;
        await ProgressView.ForConsole().RunAsync($"Storing {key}", length ?? 0, Unit, async meter =>
        {
            var progress = new Stored(meter);
            reply = await client.PutObjectAsync(key, new BegunStream(begun, rest), with with { Progress = progress }, cancellation).ConfigureAwait(false);
        }).ConfigureAwait(false);
        return new KvAnswer(reply!);
    }

    /// <param name="path">Replaced once the whole value is there; null: standard output.</param>
    public static async Task GetAsync(KvClient client, Key key, Found found, string? path, CancellationToken cancellation)
    {
        await using var content = client.Store.Open(found.Value);
        if (path is null)
        {
            await CopyAsync(content, Output.BytesAsync, cancellation).ConfigureAwait(false);
            return;
        }

        var unfinished = path + ".unfinished";
        try
        {
            await using (var file = File.Create(unfinished))
            {
                if (content.Length <= KvStoreObjects.PartBytes)
                {
                    await content.CopyToAsync(file, cancellation).ConfigureAwait(false);
                }
                else
                {
                    await ProgressView.ForConsole().RunAsync($"Reading {key}", content.Length, Unit, meter => CopyAsync(
                        content,
                        async bytes =>
                        {
                            await file.WriteAsync(bytes, cancellation).ConfigureAwait(false);
                            meter.Add(bytes.Length);
                        },
                        cancellation)).ConfigureAwait(false);
                }
            }

            File.Move(unfinished, path, overwrite: true);
        }
        catch (Exception failure) when (failure is not ObjectException and (IOException or UnauthorizedAccessException))
        {
            throw new OutputException($"The value cannot be written to '{path}': {failure.Message}");
        }
        finally
        {
            File.Delete(unfinished);
        }
    }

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
