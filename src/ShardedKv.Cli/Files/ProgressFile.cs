using System.Text.Json;
using ShardedKv.Cli.Terminal;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Files;

/// <summary>A small file that says how far a long job has come. The job goes on if it cannot be written.</summary>
internal sealed class ProgressFile(string path)
{
    /// <summary>Far more than a few keys and addresses take.</summary>
    private const int BytesMax = 1024 * 1024;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    public bool Exists => File.Exists(path);

    /// <returns>Null if there is no such file.</returns>
    /// <exception cref="UsageException">The file is damaged, or cannot be read.</exception>
    public T? Read<T>()
        where T : class
    {
        try
        {
            return !Exists ? null
                : new FileInfo(path).Length <= BytesMax ? JsonSerializer.Deserialize<T>(File.ReadAllBytes(path), Json)
                : throw new IOException("It is too large.");
        }
        catch (Exception failure) when (failure is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"'{path}' cannot be read: {failure.Message} Start again without --resume.");
        }
    }

    public bool TryWrite<T>(T progress) => Try(() => PrivateFile.Write(path, JsonSerializer.Serialize(progress, Json)));

    public void Delete() => Try(() => Patiently.Delete(path));

    private static bool Try(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
