using AspireElection.Stores;
using AspireElection.Stores.Records;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Extension methods that run an election on an <see cref="IRecordStore"/>.</summary>
public static class RecordStoreElectionExtensions
{
    /// <summary>Uses a key-value store with compare-and-swap as the store of the election.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="records">Creates the adapter. If it is disposable, it is disposed with the host.</param>
    /// <param name="configure">Sets the options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// If the options are invalid, the host fails to start with an <see cref="OptionsValidationException"/>.
    /// </remarks>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="configure"/> is null.</exception>
    public static ElectionBuilder UseRecordStore(
        this ElectionBuilder election,
        Func<IServiceProvider, IRecordStore> records,
        Action<RecordStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(records);
        var options = new RecordStoreOptions();
        configure?.Invoke(options);
        return election.UseStore(services =>
        {
            StoreOptionsErrors.ThrowIfAny<RecordStoreOptions>(election.Election, options.Validate());
            return new RecordElectionStore(records(services), options);
        });
    }
}
