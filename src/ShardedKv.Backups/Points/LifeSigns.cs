using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Backups.Targets;

namespace ShardedKv.Backups.Points;

/// <summary>What a running cluster writes to its target every few seconds.</summary>
/// <param name="Writer">Random for each leadership.</param>
/// <param name="Period">The writer, and any other that it has lately seen, will write again within this time.
/// </param>
/// <param name="By">As <see cref="PointManifest.TakenBy"/>.</param>
internal sealed record LifeSign(long Writer, long Count, TimeSpan Period, string By)
{
    public static readonly TimeSpan PeriodMax = TimeSpan.FromSeconds(10);

    /// <summary>A short text that differs for any two signs.</summary>
    public static string StampOf(LifeSign? sign) => sign is null ? "none" : $"{sign.Writer:x}.{sign.Count}";
}

/// <summary>Says that two clusters have written under one id, as copies of the same disks do.</summary>
/// <param name="Evidence">For whoever reads the file.</param>
/// <param name="ResolvedAt">The <see cref="PointName.Clock"/> of the newest point when an operator said that only one
/// of them is left; null until then.</param>
internal sealed record CopyMark(string Evidence, TimeSpan? ResolvedAt = null)
{
    /// <summary>Whether a point may be of either cluster.</summary>
    public bool Covers(PointName point) => ResolvedAt is null || (point.Clock ?? TimeSpan.Zero) <= ResolvedAt;
}

/// <summary>Reads and replaces one cluster's <see cref="LifeSign"/> and <see cref="CopyMark"/>. The methods block, and
/// throw <see cref="BackupException"/>.</summary>
/// <remarks>They are not encrypted, so that a copy with another key sees them too. Earlier versions ignore the folder.
/// </remarks>
internal sealed class LifeSigns(IBackupTarget target, Guid cluster, CancellationToken cancellation)
{
    public const string Folder = "alive/";

    /// <summary>The files are padded to this size, so that one request reads them.</summary>
    private const int FileBytes = 1024;

    /// <summary>So many fit even if JSON escapes them all.</summary>
    private const int TextCharsMax = 150;

    private readonly string _sign = $"{Folder}{cluster}";
    private readonly string _mark = $"{Folder}{cluster}.copied";

    public LifeSign? ReadSign() => Read(_sign, PointJson.Default.LifeSign, new(0, 0, LifeSign.PeriodMax, ""));

    public CopyMark? ReadMark() => Read(_mark, PointJson.Default.CopyMark, new(""));

    public void Write(LifeSign sign) => Write(_sign, sign with { By = Shortened(sign.By) }, PointJson.Default.LifeSign);

    public void Write(CopyMark mark) =>
        Write(_mark, mark with { Evidence = Shortened(mark.Evidence) }, PointJson.Default.CopyMark);

    public void Delete() => target.Delete([_sign, _mark], cancellation);

    private static string Shortened(string text) => text[..Math.Min(text.Length, TextCharsMax)];

    private T? Read<T>(string name, JsonTypeInfo<T> type, T ifDamaged)
        where T : class
    {
        var bytes = new byte[FileBytes];
        try
        {
            return target.Read(name, 0, bytes, cancellation) ? JsonSerializer.Deserialize(bytes, type) : null;
        }
        catch (JsonException)
        {
            return ifDamaged;
        }
    }

    private void Write<T>(string name, T content, JsonTypeInfo<T> type)
    {
        var bytes = new byte[FileBytes];
        Array.Fill(bytes, (byte)' ');
        JsonSerializer.SerializeToUtf8Bytes(content, type).CopyTo(bytes, 0);
        using var file = target.Create(name, cancellation);
        file.Write(bytes);
        file.Commit();
    }
}
