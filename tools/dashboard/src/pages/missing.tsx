import { Head } from "../parts/blocks";
import { link } from "../route";
import { t } from "../text";

export function Missing() {
  return (
    <div class="page">
      <Head title={t("noSuchPage")} />
      <a href={link([])}>{t("overview")}</a>
    </div>
  );
}
