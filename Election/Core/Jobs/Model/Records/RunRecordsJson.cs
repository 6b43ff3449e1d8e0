using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(IReadOnlyList<PastRun>))]
[JsonSerializable(typeof(IReadOnlyList<CanceledVersion>))]
[JsonSerializable(typeof(IReadOnlyList<ErrorSite>))]
[JsonSerializable(typeof(UnfinishedList))]
[JsonSerializable(typeof(BacklogCopy))]
internal sealed partial class RunRecordsJson : JsonSerializerContext;
