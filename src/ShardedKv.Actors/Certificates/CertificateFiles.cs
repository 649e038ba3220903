using System.Security.Cryptography;
using Akka.Event;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Certificates;

/// <summary>Reads the files of <see cref="TlsSettings"/>, and reads them again when they change. While new ones cannot be used, such as half-written ones, the old certificate stays in
/// use.</summary>
/// <remarks>Contents are compared, not times: where the files are links, as in containers, it is a folder that changes. The timer ends with the last one who holds this.</remarks>
internal sealed class CertificateFiles
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan WarningInterval = TimeSpan.FromDays(1);

    private readonly TlsSettings _settings;
    private readonly ILoggingAdapter _log;
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private readonly Lock _reading = new();
    private volatile NodeCertificate _current;

    /// <summary>Contents, or why they could not be read.</summary>
    private string _used;
    private string? _refused;
    private (CertificateExpiry Expiry, bool IsOver, DateTimeOffset At)? _warned;

    /// <exception cref="SettingsException">The files cannot be used.</exception>
    public CertificateFiles(TlsSettings settings, ILoggingAdapter log, TimeProvider? clock = null)
    {
        (_settings, _log, _clock) = (settings, log, clock ?? TimeProvider.System);
        var (contents, load) = Read();
        try
        {
            (_used, _current) = (contents, load());
        }
        catch (Exception failure) when (IsOfFiles(failure))
        {
            var others = settings.Authority.Length > 0
                ? $", its key or the authority {settings.Authority}"
                : " or its key";
            throw new SettingsException(
                $"{settings.Purpose.Section}.certificate",
                $"cannot load the certificate {settings.Certificate}{others}: {failure.Message}");
        }

        WarnOfExpiry();
        _timer = _clock.CreateTimer(Refresh, new WeakReference<CertificateFiles>(this), Interval, Interval);
    }

    public NodeCertificate Current => _current;

    /// <summary>Null unless a certificate in use expires soon, has expired, or is not of the node's authority.</summary>
    public string? Warning => _current.Distrust ?? _current.Expiry.Warning(_clock.GetUtcNow(), _settings.ExpiryWarning);

    public void Refresh()
    {
        lock (_reading)
        {
            Reload();
            WarnOfExpiry();
        }
    }

    private void Reload()
    {
        var (contents, load) = Read();
        if (contents == _used)
        {
            return;
        }

        try
        {
            var loaded = load();
            if (loaded.Distrust is { } distrust && _current.Distrust is null)
            {
                throw new CryptographicException(distrust);
            }

            (_current, _used, _refused) = (loaded, contents, null);
            _log.Info(
                "Loaded the new certificate from {0}, valid until {1:u}. New {2} will use it.",
                _settings.Certificate, _current.Expiry.At, _settings.Purpose.Connections);
        }
        catch (Exception failure) when (IsOfFiles(failure))
        {
            // Tried again all the same: it may only be too early for it.
            if (_refused != contents)
            {
                _refused = contents;
                _log.Warning(
                    "Cannot use the new certificate in {0}; the previous one, valid until {1:u}, stays in use: {2}",
                    _settings.Certificate, _current.Expiry.At, failure.Message);
            }
        }
    }

    /// <summary>Once a day, and at the moment of the expiry.</summary>
    private void WarnOfExpiry()
    {
        var (expiry, now) = (_current.Expiry, _clock.GetUtcNow());
        var isOver = now >= expiry.At;
        var isRepeat = _warned is { } last && (last.Expiry, last.IsOver) == (expiry, isOver)
            && now - last.At < WarningInterval;
        if (!isRepeat && Warning is { } warning)
        {
            _warned = (expiry, isOver, now);
            _log.Warning("{0}: {1}.", _settings.Purpose.IsBetweenNodes ? "TLS between nodes" : "HTTPS", warning);
        }
    }

    private static void Refresh(object? files)
    {
        if (((WeakReference<CertificateFiles>)files!).TryGetTarget(out var target))
        {
            target.Refresh();
        }
    }

    private static bool IsOfFiles(Exception failure) => failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException;

    private (string Contents, Func<NodeCertificate> Load) Read()
    {
        try
        {
            var certificate = File.ReadAllBytes(_settings.Certificate);
            var key = _settings.Key.Length == 0 ? certificate : File.ReadAllBytes(_settings.Key);
            var authority = _settings.Authority.Length == 0 ? [] : File.ReadAllBytes(_settings.Authority);
            var contents = string.Join(' ', new[] { certificate, key, authority }.Select(file => Convert.ToHexString(SHA256.HashData(file))));
            return (contents, () => NodeCertificate.Load(certificate, key, authority, _settings, _clock.GetUtcNow()));
        }
        catch (Exception failure) when (IsOfFiles(failure))
        {
            return (failure.Message, () => throw failure);
        }
    }
}
